"""Alertmanager receivers as data: their integrations, their values, and which of those are secret."""

import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

Receiver = dict[str, Any]

#: Fields whose values are secret. That includes URLs: a webhook's path is its password.
SECRET_FIELD = re.compile(r"url|key|token|pass|secret|credentials|http_headers|proxy_connect_header")
#: Parts of a secret that are shorter than this are not redacted, because they are ordinary words such as `api` or
#: `hooks`.
SHORTEST_PART = 6
HIDDEN = "<secret>"


def integrations(receiver: Receiver) -> Iterator[tuple[str, int, Any]]:
    """Yield kind, index and settings of each integration, such as ("slack_configs", 0, {...})."""
    for kind, configs in receiver.items():
        if kind != "name":
            for index, config in enumerate(configs or []):
                yield kind, index, config


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield each scalar with its path, such as `slack_configs[0].title`."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from leaves(item, f"{path}.{key}" if path else str(key))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{index}]")
    else:
        yield path, value


def redact(message: str, receiver: Receiver) -> str:
    """Remove the receiver's secrets from a message of Alertmanager: whole, quoted, or in parts, as a server's reply may
    echo them.
    """
    secrets: set[str] = set()
    for path, value in leaves(receiver):
        if isinstance(value, str) and value and SECRET_FIELD.search(path) and not path.endswith("_file"):
            secrets |= {value, json.dumps(value, ensure_ascii=False)[1:-1]}
            # leave the host name readable: it explains most errors
            rest = re.sub(r"^\w+://([^/@]*@)?[^/?]*", r"\1", value)
            secrets |= {
                part
                for form in (rest, unquote(rest))
                for part in re.findall(r"[\w.~+%-]+", form)
                if len(part) >= SHORTEST_PART
            }
    for secret in sorted(secrets, key=len, reverse=True):
        pattern = re.escape(secret) if len(secret) >= SHORTEST_PART else rf"(?<!\w){re.escape(secret)}(?!\w)"
        message = re.sub(pattern, HIDDEN, message, flags=re.IGNORECASE)
    # the YAML parser quotes the start of a value
    return re.sub(r"(cannot unmarshal !!\w+) `.*?` into", r"\1 into", message)

"""The SSH public keys in an inventory: the operators' directory, and the known_hosts file."""

import base64
import re
from collections.abc import Iterable
from pathlib import Path

from ansible.errors import AnsibleFilterError


def is_public_key(kind: str, blob: str) -> bool:
    """Whether the blob is a complete sequence of length-prefixed fields (RFC 4253) that starts with the key's type."""
    try:
        rest, fields = base64.b64decode(blob, validate=True), []
    except ValueError:
        return False
    while len(rest) >= 4 + (size := int.from_bytes(rest[:4])):
        fields.append(rest[4 : 4 + size])
        rest = rest[4 + size :]
    return not rest and len(fields) > 1 and fields[0] == kind.encode() and "-cert-" not in kind


def operator_keys(directory: str) -> dict[str, str]:
    """Reads the operators' keys as {"TYPE BASE64": operator}.

    Each file is named after an operator and has one key per line.
    """
    keys = {}
    for file in sorted(Path(directory).glob("[!.]*")) if directory else []:
        if file.suffix == ".md" or not file.is_file():
            continue
        if not re.fullmatch(r"[\w.@+-]+", file.name):
            raise AnsibleFilterError(
                f"{file} is not named after an operator. Use letters, digits and .@+-_, such as anna.pub."
            )
        for number, line in enumerate(file.read_text("utf-8-sig", errors="replace").splitlines(), 1):
            kind, blob, *_ = [*line.split(), "", ""]
            if not kind or kind.startswith("#"):
                continue
            if "PRIVATE KEY" in line:
                raise AnsibleFilterError(
                    f"{file} is a private key. Replace it with the .pub file, and revoke the key if it was committed."
                )
            if not is_public_key(kind, blob):
                raise AnsibleFilterError(
                    f"Line {number} of {file} is not an SSH public key. Copy the one line of the operator's .pub file."
                )
            keys[f"{kind} {blob}"] = file.name.removesuffix(".pub")
    return keys


def known_hosts_with(file: str, hosts: Iterable[tuple[str, list[str]]]) -> str:
    """Returns the text of the known_hosts file, with new entries for `hosts`, which are (name, keys) pairs.

    The lines are sorted, so that every operator's run writes the same file.
    """
    reported = {name: [key for key in keys if is_public_key(*key.partition(" ")[::2])] for name, keys in hosts if name}
    old = Path(file).read_text().splitlines() if Path(file).is_file() else []
    lines = {line for line in old if line.strip() and not reported.get(line.split()[0])}
    return "".join(
        f"{line}\n" for line in sorted(lines | {f"{name} {key}" for name, keys in reported.items() for key in keys})
    )


FILTERS = {"operator_keys": operator_keys, "known_hosts_with": known_hosts_with}

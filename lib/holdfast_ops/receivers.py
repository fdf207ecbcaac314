"""Finds common mistakes in Alertmanager receivers and their templates. No message quotes a value."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .paths import ROOT

#: The integrations of Debian 13's Alertmanager and their required fields. `a|b` is one of the two; `a_file` can replace
#: `a`.
REQUIRED = {
    "discord_configs": ["webhook_url"],
    "email_configs": ["to", "from", "smarthost"],
    "msteams_configs": ["webhook_url"],
    "msteamsv2_configs": ["webhook_url"],
    "opsgenie_configs": ["api_key"],
    "pagerduty_configs": ["routing_key|service_key"],
    "pushover_configs": ["user_key", "token"],
    "rocketchat_configs": ["token", "token_id"],
    "slack_configs": ["api_url"],
    "sns_configs": ["topic_arn|target_arn|phone_number"],
    "telegram_configs": ["bot_token", "chat_id"],
    "victorops_configs": ["api_key", "routing_key"],
    "webex_configs": ["room_id"],
    "webhook_configs": ["url"],
    "wechat_configs": ["api_secret", "corp_id"],
}
NAMES = ("critical", "warning")
OUR_TEMPLATES = ROOT / "roles/monitoring/templates/holdfast.tmpl.j2"
URL = re.compile(r"(?i)https?://[^/\s]")
USED = re.compile(r'\{\{-?\s*template\s+"([^"]+)"')
DEFINED = re.compile(r'\{\{-?\s*(?:define|block)\s+"([^"]+)"')
BUILT_IN = re.compile(r"__\w+|\w+\.default\.\w+")


class Mistake(Exception):
    """What is wrong in the inventory, and how to fix it."""


def read_templates(paths: Any, base: Path) -> dict[str, str]:
    if not isinstance(paths, list) or not all(isinstance(path, str) for path in paths):
        raise Mistake("monitoring_template_files must be a list of paths, such as [templates/team.tmpl].")
    templates: dict[str, str] = {}
    for given in paths:
        path = base / Path(given).expanduser()
        if re.search(r"[][*?\\]", path.name):
            raise Mistake(f"monitoring_template_files: {given} is a pattern. List each file.")
        if path.name in (*templates, OUR_TEMPLATES.stem):
            raise Mistake(f"monitoring_template_files: the file name {path.name} is taken. Rename {path}.")
        try:
            templates[path.name] = path.read_text(encoding="utf-8")
        except (OSError, UnicodeDecodeError) as error:
            raise Mistake(
                f"monitoring_template_files: cannot read {path} ({error}). Name a UTF-8 file on this machine."
            ) from None
    return templates


def integration_mistakes(kind: str, config: dict[str, Any]) -> Iterator[str]:
    for required in REQUIRED[kind]:
        fields = required.split("|")
        if not any(config.get(field) or config.get(f"{field}_file") for field in fields):
            yield f"{' or '.join(fields)} is missing or empty. Set it."
    if config.get("smarthost") and not re.fullmatch(r"(\[.+\]|[^:/]*):\w+", str(config["smarthost"])):
        yield 'smarthost is not host:port. Write it like "mail.example.net:587".'
    for field in ("url", "api_url", "webhook_url"):
        is_link = (kind, field) == ("pushover_configs", "url")  # shown in the message, and may be a template
        if config.get(field) and not is_link and not URL.match(str(config[field])):
            yield f"{field} is not a URL. Start it with https:// or http://."


def undefined_templates(value: Any, defined: set[str]) -> set[str]:
    """Returns the names of the templates that `value` uses but nothing defines.

    Alertmanager accepts a reference to an undefined template, and then drops every alert that needs it.
    """
    if isinstance(value, dict | list):
        return {
            name
            for item in (value.values() if isinstance(value, dict) else value)
            for name in undefined_templates(item, defined)
        }
    return (
        {name for name in USED.findall(str(value)) if not BUILT_IN.fullmatch(name)}
        - defined
        - set(DEFINED.findall(str(value)))
    )


def receiver_mistakes(receiver: dict[str, Any], defined: set[str]) -> Iterator[str]:
    for kind, configs in receiver.items():
        if kind == "name":
            continue
        if kind not in REQUIRED:
            yield f"{kind} is not an integration. Use one of {', '.join(REQUIRED)}."
        elif not isinstance(configs or [], list) or not all(isinstance(config, dict) for config in configs or []):
            yield f"{kind} must be a list of mappings. Start each entry with a dash."
        else:
            for index, config in enumerate(configs or []):
                yield from (f"{kind}[{index}]: {mistake}" for mistake in integration_mistakes(kind, config))
    for name in sorted(undefined_templates(receiver, defined)):
        yield f'the template "{name}" is not defined. Add the file that defines it to monitoring_template_files.'


def mistakes(receivers: Any, heartbeat_url: Any, templates: dict[str, str]) -> Iterator[str]:
    if heartbeat_url and not URL.match(str(heartbeat_url)):
        yield "monitoring_heartbeat_url is not a URL. Start it with https:// or http://."
    if not isinstance(receivers, list) or not all(isinstance(receiver, dict) for receiver in receivers):
        yield "monitoring_receivers must be a list of receivers. Start each with `- name:`, or write [] for none."
        return
    names = [str(receiver.get("name", "(no name)")) for receiver in receivers]
    if set(names) - set(NAMES) or len(set(names)) < len(names):
        yield (
            f"monitoring_receivers has {', '.join(names)}. Name one receiver critical and one warning; "
            "a single one gets all alerts."
        )
    defined = {*templates, *DEFINED.findall("".join([OUR_TEMPLATES.read_text(), *templates.values()]))}
    for name, receiver in zip(names, receivers, strict=True):
        yield from (f"Receiver {name}: {mistake}" for mistake in receiver_mistakes(receiver, defined))

"""Prompts for missing secrets that Holdfast cannot generate: the credentials of a backup server or an alert
receiver.
"""

import getpass
import re
from collections.abc import Sequence
from pathlib import Path

from holdfast_ops.inventory.decisions import RECEIVERS
from holdfast_ops.inventory.team import variable_files

QUESTIONS = {
    "vault_backup_s3_key_id": "Access key ID for the S3 bucket",
    "vault_backup_s3_secret_key": "S3 secret access key",
    **{receiver.variable: receiver.question for receiver in RECEIVERS.values()},
}


def missing_for_alerts(inventory: Path, defined: Sequence[str]) -> list[str]:
    """The vault variables for alert receivers (RECEIVERS) that the inventory refers to, but that are missing from
    `defined`.
    """
    text = "\n".join(file.read_text(errors="replace") for file in variable_files(inventory))
    names = (receiver.variable for receiver in RECEIVERS.values())
    return [name for name in names if name not in defined and re.search(rf"(?m)^[^#\n]*\{{\{{ {name} \}}\}}", text)]


def ask(names: Sequence[str]) -> dict[str, str]:
    """Prompt for each vault variable, and return the values by name. Needs a terminal."""
    return {name: _secret(name) if name in QUESTIONS else _key_file() for name in names}


def _secret(name: str) -> str:
    while True:
        words = getpass.getpass(f"{QUESTIONS[name]} (not shown): ").split()
        if len(words) != 1:
            print("  The value must not be empty or contain spaces.")
        elif name.endswith("_url") and not re.match("https?://[^/]", words[0]):
            print("  The URL must start with https:// or http://.")
        else:
            return words[0]


def _key_file() -> str:
    while True:
        path = Path(input("File with the private key for the SFTP server (no passphrase): ").strip()).expanduser()
        try:
            text = path.read_text(errors="replace")
        except OSError as error:
            print(f"  {path} cannot be read: {error.strerror}")
            continue
        if text.startswith("-----BEGIN ") and "PRIVATE KEY-----" in text:
            return text
        print(f"  {path} does not contain a private key.")

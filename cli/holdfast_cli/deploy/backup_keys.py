"""Keys of an S3 or SFTP backup server, which Holdfast cannot generate: `site` asks for those that the vault lacks."""

import getpass
from collections.abc import Sequence
from pathlib import Path

QUESTIONS = {
    "vault_backup_s3_key_id": "Access key ID for the S3 bucket",
    "vault_backup_s3_secret_key": "S3 secret access key",
}


def ask(names: Sequence[str]) -> dict[str, str]:
    """Vault variable -> value. Needs a terminal."""
    return {name: _secret(QUESTIONS[name]) if name in QUESTIONS else _key_file() for name in names}


def _secret(question: str) -> str:
    while len(words := getpass.getpass(f"{question} (not shown): ").split()) != 1:
        print("  The value must not be empty or contain spaces.")
    return words[0]


def _key_file() -> str:
    while True:
        path = Path(input("File with the private key for the SFTP server (no passphrase): ").strip()).expanduser()
        try:
            text = path.read_text(errors="replace")
        except OSError as problem:
            print(f"  {path} cannot be read: {problem.strerror}")
            continue
        if text.startswith("-----BEGIN ") and "PRIVATE KEY-----" in text:
            return text
        print(f"  {path} does not contain a private key.")

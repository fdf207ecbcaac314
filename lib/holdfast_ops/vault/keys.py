"""Vault passwords with their IDs, and encryption with them."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import (
    AnsibleVaultFormatError,
    VaultLib,
    VaultSecret,
    get_file_vault_secret,
    parse_vaulttext_envelope,
)

from .. import paths
from ..errors import Problem

SUPPLY = (
    "copy this inventory's password to ~/.holdfast-vault-password (holdfast-deploy only), "
    "set ANSIBLE_VAULT_PASSWORD_FILE to its path, or add --ask-vault-pass"
)


@dataclass(frozen=True)
class Key:
    password: bytes = field(repr=False)
    vault_id: str = "default"

    def encrypt(self, data: bytes) -> bytes:
        return bytes(VaultLib().encrypt(data, VaultSecret(self.password), self.vault_id))


def decrypt(data: bytes, keys: Sequence[Key], name: str) -> tuple[bytes, Key]:
    """Decrypt `data`, and return the plaintext and the key to encrypt it with again.

    That key has the password that worked and the vault ID from the header. `name` identifies the data in error
    messages.
    """
    try:
        vault_id = parse_vaulttext_envelope(data, "default")[3]
        plaintext, _, secret = VaultLib(
            [(vault_id, VaultSecret(key.password)) for key in keys]
        ).decrypt_and_get_vault_id(data)
    except AnsibleError as error:
        if isinstance(error, AnsibleVaultFormatError) or "no vault secrets" not in error.message:
            raise Problem(
                f"{name} is damaged: {error.message.rstrip('.')}", "restore it from Git or from a backup"
            ) from None
        cause = "the vault password is wrong" if keys else "there is no vault password"
        raise Problem(f"{name} cannot be opened: {cause}", SUPPLY) from None
    return bytes(plaintext), Key(secret.bytes, vault_id)


def for_new_vault(keys: Sequence[Key]) -> Key:
    """Choose the key for a new vault.

    Never guesses between passwords, because one of them may belong to another environment.
    """
    if not keys:
        create = f'export ANSIBLE_VAULT_PASSWORD_FILE="$({paths.DEPLOY} vault-password)"'
        raise Problem(
            "there is no vault password", f"add --ask-vault-pass, or create or find a password file with {create}"
        )
    wanted = constants.DEFAULT_VAULT_ENCRYPT_IDENTITY
    candidates = [key for key in keys if not wanted or key.vault_id == wanted]
    if len({key.password for key in candidates}) != 1:
        cause = (
            "cannot choose a password to encrypt the vault with; "
            f"the vault IDs are {', '.join(key.vault_id for key in keys)}"
        )
        raise Problem(cause, "give only this inventory's password, or set ANSIBLE_VAULT_ENCRYPT_IDENTITY to its ID")
    return candidates[0]


def from_loader(loader: Any) -> list[Key]:
    """The passwords of a running Ansible, whether they came from a file, a script or a prompt."""
    return [Key(bytes(secret.bytes), str(vault_id)) for vault_id, secret in loader._vault.secrets or []]


def from_file(path: str) -> Key:
    """Read a password file, or run it if it is executable, as Ansible does."""
    try:
        secret = get_file_vault_secret(path, loader=DataLoader())
        secret.load()
    except AnsibleError as error:
        raise Problem(error.message.rstrip("."), f"check {path} and its permissions") from None
    return Key(secret.bytes)


def from_options(vault_ids: Sequence[str], files: Sequence[str], ask: bool) -> list[Key]:
    """The passwords that ansible-playbook would have with these options and this environment. May prompt."""
    from ansible.cli import CLI  # imported late, because the import checks the locale and the standard streams

    loader, ask = DataLoader(), ask or constants.DEFAULT_ASK_VAULT_PASS
    try:
        CLI.setup_vault_secrets(
            loader, [*constants.DEFAULT_VAULT_IDENTITY_LIST, *vault_ids], list(files), ask, auto_prompt=False
        )
    except AnsibleError as error:
        raise Problem(error.message.rstrip("."), SUPPLY) from None
    return from_loader(loader)

"""Ansible's options for vault passwords, for the commands that parse their own arguments."""

import argparse


def add_to(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("vault password, as for ansible-playbook")
    group.add_argument("-J", "--ask-vault-pass", "--ask-vault-password", action="store_true")
    group.add_argument("--vault-id", action="append", default=[], metavar="ID@SOURCE")
    group.add_argument("--vault-password-file", "--vault-pass-file", action="append", default=[], metavar="FILE")


def as_arguments(given: argparse.Namespace) -> list[str]:
    files = [f"--vault-password-file={file}" for file in given.vault_password_file]
    return (
        [f"--vault-id={source}" for source in given.vault_id]
        + files
        + ["--ask-vault-pass"] * bool(given.ask_vault_pass)
    )

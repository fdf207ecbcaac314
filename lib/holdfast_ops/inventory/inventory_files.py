"""Tells inventory sources from the other files of a repository.

Ansible would parse them all, and read a token as a host name.
"""

import os
import re
from pathlib import Path

#: Names of files that are never inventory sources: tokens, copies from editors and merge tools, and other tools' files.
OTHER_NAMES = re.compile(
    r"\.(token|old|new|rej|save|backup|example|sample|log|tf|tfvars|tfstate|mk)$|_(BACKUP|BASE|LOCAL|REMOTE)_\d+(\.|"
    r"$)|^#|^((GNU)?[Mm]akefile|[Jj]ustfile|Dockerfile|Jenkinsfile|Vagrantfile|CODEOWNERS|LICEN[CS]E|README|"
    r"requirements\.ya?ml|pyproject\.toml)$"
)
KIT = re.compile(rb"^\W*vault_password *=", re.MULTILINE)
#: Matches content that looks like an inventory source. Loose on purpose: a source with a syntax error must reach
#: Ansible and fail the run.
SOURCE = re.compile(
    rb"""\b(hosts|children|vars|plugin)["']?\s*:  # YAML or JSON
    | ^[\w-]+:\s*(\{\})?\s*$                     # a YAML group
    | ^\W*\[[^\s\]]+\]?\s*([#;].*)?$             # an INI or TOML section
    | ^[ \t]*[\w.:\[\]-]+[ \t]+\w+=              # an INI host with variables
    | \A\$ANSIBLE_VAULT""",
    re.MULTILINE | re.VERBOSE,
)
#: What `init` writes for Git. With CRLF line endings, keys and certificates would differ between operators'
#: deployments.
GIT_FILES = {".gitattributes": "* text=auto eol=lf\n", ".gitignore": "# Unencrypted secrets\n*.token\nkit.ini\n"}


def may_be_source(file: Path) -> bool:
    if OTHER_NAMES.search(file.name):
        return False
    if file.stem == "hosts" or not file.is_file() or not os.access(file, os.R_OK):
        return True
    content = file.read_bytes()
    if os.access(file, os.X_OK) and (content.startswith(b"#!") or b"\0" in content):  # a dynamic inventory
        return True
    content = content.replace(b"\0", b"")  # so that the patterns also match UTF-16 text
    return bool(SOURCE.search(content)) and not (b"[kit]" in content and KIT.search(content))


def create_variables_directory(directory: Path) -> str:
    """Create a directory such as group_vars/all. It would hide all.yml from Ansible, so move that file into it.

    Returns a note for the operator if a file was moved. A file that was already hidden stays where it is: moving it
    would deploy settings that are not in force.
    """
    if directory.exists():
        return ""
    directory.mkdir(parents=True)
    file = next(filter(Path.is_file, map(directory.with_suffix, (".yml", ".yaml", ".json"))), None)
    if not file:
        return ""
    if file.is_symlink():
        (directory / file.name).symlink_to(".." / file.readlink())
        file.unlink()
    else:
        file.rename(directory / file.name)
    return f"Moved {file} into the new directory {directory}, because Ansible no longer reads it in its old place."

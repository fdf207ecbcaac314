"""Provides a secret from the vault as a file, for programs that do not take secrets on the command line."""

DOCUMENTATION = """
name: secret_file
short_description: Keeps a private copy of a secret in a file on the control machine
description:
  - Returns the path, after writing the secret there with mode 0600 if the file is missing or differs.
  - A file that cannot be written is only a warning, because a failover must not depend on it.
options:
  _terms: {description: The file's path., required: true}
  secret: {description: The file's content., type: str, required: true}
author: Holdfast
"""

import tempfile
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase


def write(path: Path, secret: str) -> None:
    """Write the file atomically, because Ansible's workers evaluate the lookup concurrently."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("w", dir=path.parent, delete=False) as new:
        new.write(secret)
    Path(new.name).replace(path)


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[str]:
        path, secret = Path(terms[0]), str(options["secret"])
        try:
            if not path.is_file() or path.read_bytes() != secret.encode():
                write(path, secret)
        except OSError as error:
            self._display.warning(
                f"Cannot write {path}: {error.strerror}. Set production_state_dir to a writable directory."
            )
        return [str(path)]

"""Reads user-supplied PEM files: certificates and keys in one file or several, in any order, with comments, from any
OS.

Only the requested part is returned, so a key stored with a certificate never leaks to a host or the output along with
it.
"""

DOCUMENTATION = """
name: given_pem
short_description: Extracts certificates or a key from a file on the control machine
description:
  - Reads a PEM file, which may be encrypted with ansible-vault, and returns only the requested part.
  - An unusable file fails the task with a message that identifies its format and says how to convert it.
options:
  _terms:
    description: The file's path.
    required: true
  want:
    description:
      - C(certificates) returns all certificates, in file order.
      - C(chain) returns the certificate that matches the key in I(beside), followed by its issuers.
      - C(leaf) returns only the first certificate of that chain.
      - C(key) returns the private key. If there are several, it picks the one that matches a certificate in I(beside).
      - C(faults) says why the file cannot be used for I(beside=certificates) or I(beside=key); empty if it can.
    type: str
    default: certificates
    choices: [certificates, chain, leaf, key, faults]
  beside:
    description: The path of the matching key or certificate file. For C(faults), the part to check.
    type: str
    default: ""
author: Holdfast
"""
RETURN = """
_raw:
  description: PEM text with Unix line endings, or the error message.
  type: list
  elements: str
"""

import os
import runpy
import shlex
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.pki.pem_files import CERTIFICATES, KEYS, PemError, PemObject, chain, read


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **options: Any) -> list[str]:
        self.set_options(var_options=variables, direct=options)
        self._variables = variables or {}
        want, beside = self.get_option("want"), self.get_option("beside")
        return [
            self._faults(str(path), beside) if want == "faults" else self._extract(str(path), want, beside)
            for path in terms
        ]

    def _read(self, path: str, labels: tuple[str, ...]) -> list[PemObject]:
        resolved = os.path.abspath(os.path.expanduser(path))
        if not os.path.isfile(resolved):  # fall back to Ansible's search path for a role's files
            resolved = self.find_file_in_search_path(self._variables, "files", path, ignore_missing=True) or resolved
        if not os.path.isfile(resolved):
            raise PemError("is not a file on the control machine. Create it or correct the path")
        return read(self._loader.get_text_file_contents(resolved, encoding="latin-1").encode("latin-1"), labels)

    def _faults(self, path: str, part: str) -> str:
        try:
            self._read(path, KEYS if part == "key" else CERTIFICATES)
        except PemError as fault:
            root, end = os.path.splitext(path)
            new = f"{root}.new.pem" if end == ".pem" else f"{root}.pem"
            return str(fault).format(file=shlex.quote(path), new=shlex.quote(new))
        return ""

    def _extract(self, path: str, want: str, beside: str) -> str:
        if fault := self._faults(path, "key" if want == "key" else "certificates"):
            raise AnsibleError(f"{path} {fault}.")
        if want == "key":
            keys = self._read(path, KEYS)
            public_keys = {one.public_key for one in self._read(beside, CERTIFICATES)} if beside else set()
            return next((key for key in keys if key.public_key in public_keys), keys[0]).text
        found = self._read(path, CERTIFICATES)
        if want != "certificates":
            found = chain(found, self._read(beside, KEYS) if beside else [])
        return "".join(one.text for one in (found[:1] if want == "leaf" else found))

"""Reads user-supplied PEM files: certificates and keys in one file or several, in any order, with comments, from any OS.

Only the requested part is returned, so a key stored with a certificate never leaks to a host or the output along with it.
"""

from __future__ import annotations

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
EXAMPLES = """
certificate: "{{ lookup('given_pem', edge_certificate_file, want='chain', beside=edge_key_file) }}"
"""
RETURN = """
_raw:
  description: PEM text with Unix line endings, or the error message.
  type: list
  elements: str
"""

import base64
import binascii
import codecs
import os
import re
import shlex
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.serialization import pkcs7, pkcs12

BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----", re.S)
CERTIFICATES = ("CERTIFICATE", "X509 CERTIFICATE")
KEYS = ("PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY")
LOCKED = "is protected by a passphrase, so services cannot load it at boot. Decrypt it: openssl pkey -in {file} -out {new}"
# PEM labels that are often mistaken for a usable certificate or key, each with its error message.
UNUSABLE_LABELS = {
    "ENCRYPTED PRIVATE KEY": LOCKED,
    "OPENSSH PRIVATE KEY": "contains an SSH key. Use the private key of the certificate",
    "CERTIFICATE REQUEST": "contains a certificate signing request (CSR). Use the certificate that the CA issued",
    "NEW CERTIFICATE REQUEST": "contains a certificate signing request (CSR). Use the certificate that the CA issued",
    "TRUSTED CERTIFICATE": "is in OpenSSL's trusted certificate format. Convert it: openssl x509 -in {file} -out {new}",
    "PKCS7": "is in PKCS#7 format. Convert it: openssl pkcs7 -in {file} -print_certs -out {new}",
}


class PemError(Exception):
    """The file cannot be used. The message gives the cause and the fix."""


class PemObject(NamedTuple):
    """One certificate or key, and its PEM text."""

    parsed: Any
    text: str

    @property
    def public_key(self) -> bytes:
        return bytes(self.parsed.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo))


def blocks(raw: bytes) -> list[tuple[str, str]]:
    """The label and content of each PEM block. Surrounding text, such as `Bag Attributes`, is ignored."""
    for mark, encoding in ((codecs.BOM_UTF16_LE, "utf-16"), (codecs.BOM_UTF16_BE, "utf-16")):
        if raw.startswith(mark):
            return BLOCK.findall(raw.decode(encoding, errors="replace"))
    return BLOCK.findall(raw.decode("latin-1"))


def to_pem(label: str, content: bytes) -> str:
    text = base64.b64encode(content).decode()
    lines = [text[at : at + 64] for at in range(0, len(text), 64)]
    return "\n".join([f"-----BEGIN {label}-----", *lines, f"-----END {label}-----", ""])


def diagnose_binary(raw: bytes) -> str:
    """Identify a file without PEM blocks, and say how to convert it. Empty if the format is unknown."""
    for read, message in (
        (x509.load_der_x509_certificate, "is a certificate in DER format. Convert it: openssl x509 -inform DER -in {file} -out {new}"),
        (
            pkcs7.load_der_pkcs7_certificates,
            "is in PKCS#7 format. Convert it: openssl pkcs7 -inform DER -in {file} -print_certs -out {new}",
        ),
        (
            lambda der: serialization.load_der_private_key(der, None),
            "is a key in DER format. Convert it: openssl pkey -inform DER -in {file} -out {new}",
        ),
    ):
        try:
            read(raw)
        except (ValueError, TypeError):
            continue
        return message
    try:
        pkcs12.load_pkcs12(raw, None)
    except ValueError as error:
        if "password" not in str(error).lower():
            return ""
    return "is in PKCS#12 format. Convert it, and use the new file as both certificate and key: openssl pkcs12 -in {file} -nodes -out {new}"


def read(raw: bytes, labels: tuple[str, ...]) -> list[PemObject]:
    """Parse a file's certificates or keys. Raises PemError if there are none or one is unreadable."""
    found: list[PemObject] = []
    others = []
    for label, body in blocks(raw):
        if label not in labels:
            others.append(label)
            continue
        if "ENCRYPTED" in body:
            raise PemError(LOCKED)
        try:
            der = base64.b64decode("".join(body.split()), validate=True)
            parsed = x509.load_der_x509_certificate(der) if labels is CERTIFICATES else serialization.load_der_private_key(der, None)
        except (ValueError, TypeError, binascii.Error):
            raise PemError(f"is corrupt: {label.lower()} {len(found) + 1} cannot be parsed. Copy the complete file again") from None
        found.append(PemObject(parsed, to_pem("CERTIFICATE" if labels is CERTIFICATES else label, der)))
    if found:
        return found
    wanted = "certificate" if labels is CERTIFICATES else "private key"
    message = next((UNUSABLE_LABELS[label] for label in others if label in UNUSABLE_LABELS), "") or ("" if others else diagnose_binary(raw))
    raise PemError(message or f"contains no {wanted}. Use a PEM file with a -----BEGIN {wanted.upper()}----- line")


def chain(certificates: list[PemObject], keys: list[PemObject]) -> list[PemObject]:
    """The certificate that matches one of the keys, followed by its issuers in order. Unrelated certificates are dropped."""
    public_keys = {key.public_key for key in keys}
    leaf = next((one for one in certificates if one.public_key in public_keys), certificates[0])
    ordered = [leaf]
    for one in ordered:
        ordered += [issuer for issuer in certificates if issuer.parsed.subject == one.parsed.issuer and issuer not in ordered]
    return ordered


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **options: Any) -> list[str]:
        self.set_options(var_options=variables, direct=options)
        self._variables = variables or {}
        want, beside = self.get_option("want"), self.get_option("beside")
        return [self._faults(str(path), beside) if want == "faults" else self._extract(str(path), want, beside) for path in terms]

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

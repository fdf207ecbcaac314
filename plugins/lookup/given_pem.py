"""PEM files as people have them: certificates and keys in one file or several, in any order, with comments, from any system.

Only what is asked for leaves this plugin, so a key that lies beside a certificate reaches no host and no output with it.
"""

from __future__ import annotations

DOCUMENTATION = """
name: given_pem
short_description: Takes certificates or a key out of a file on the control machine
description:
  - Reads a PEM file, which may be encrypted with ansible-vault, and returns the wanted part of it with nothing else around.
  - A file that cannot be used stops the task with a message that says what it is and how to make it one that can.
options:
  _terms:
    description: The file's path.
    required: true
  want:
    description:
      - C(certificates) are all in the file, in their order.
      - C(chain) is what a server shows. First its own certificate, which fits the key in I(beside), then each after the one it signed.
      - C(leaf) is the first of them alone.
      - C(key) is the private key, the one that fits a certificate in I(beside) if there are several.
      - C(faults) says why the file cannot be used for I(beside=certificates) or I(beside=key); empty if it can.
    type: str
    default: certificates
    choices: [certificates, chain, leaf, key, faults]
  beside:
    description: The path of the file with the other half; for C(faults) which half is wanted.
    type: str
    default: ""
author: Holdfast
"""
EXAMPLES = """
certificate: "{{ lookup('given_pem', edge_certificate_file, want='chain', beside=edge_key_file) }}"
"""
RETURN = """
_raw:
  description: PEM text with Unix line ends, or the fault.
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
# What people take for a certificate or a key, by its label, and what to do.
OTHERS = {
    "ENCRYPTED PRIVATE KEY": LOCKED,
    "OPENSSH PRIVATE KEY": "contains an SSH key. Use the private key of the certificate",
    "CERTIFICATE REQUEST": "contains a certificate signing request (CSR). Use the certificate that the CA issued",
    "NEW CERTIFICATE REQUEST": "contains a certificate signing request (CSR). Use the certificate that the CA issued",
    "TRUSTED CERTIFICATE": "is in OpenSSL's trusted certificate format. Convert it: openssl x509 -in {file} -out {new}",
    "PKCS7": "is in PKCS#7 format. Convert it: openssl pkcs7 -in {file} -print_certs -out {new}",
}


class Fault(Exception):
    """The file cannot be used; says why, and the cure."""


class Held(NamedTuple):
    """One certificate or key, and its PEM text."""

    thing: Any
    text: str

    @property
    def public_key(self) -> bytes:
        return bytes(self.thing.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo))


def blocks(raw: bytes) -> list[tuple[str, str]]:
    """Label and content of each PEM block. Whatever stands around them, as `Bag Attributes` do, is left out."""
    for mark, encoding in ((codecs.BOM_UTF16_LE, "utf-16"), (codecs.BOM_UTF16_BE, "utf-16")):
        if raw.startswith(mark):
            return BLOCK.findall(raw.decode(encoding, errors="replace"))
    return BLOCK.findall(raw.decode("latin-1"))


def written(label: str, content: bytes) -> str:
    text = base64.b64encode(content).decode()
    lines = [text[at : at + 64] for at in range(0, len(text), 64)]
    return "\n".join([f"-----BEGIN {label}-----", *lines, f"-----END {label}-----", ""])


def binary(raw: bytes) -> str:
    """What a file without any PEM block is, and what to do with it."""
    for read, said in (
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
        return said
    try:
        pkcs12.load_pkcs12(raw, None)
    except ValueError as problem:
        if "password" not in str(problem).lower():
            return ""
    return "is in PKCS#12 format. Convert it, and use the new file as both certificate and key: openssl pkcs12 -in {file} -nodes -out {new}"


def read(raw: bytes, labels: tuple[str, ...]) -> list[Held]:
    """The certificates, or the keys, of a file; raises Fault if it has none or one cannot be read."""
    found: list[Held] = []
    others = []
    for label, body in blocks(raw):
        if label not in labels:
            others.append(label)
            continue
        if "ENCRYPTED" in body:
            raise Fault(LOCKED)
        try:
            der = base64.b64decode("".join(body.split()), validate=True)
            thing = x509.load_der_x509_certificate(der) if labels is CERTIFICATES else serialization.load_der_private_key(der, None)
        except (ValueError, TypeError, binascii.Error):
            raise Fault(f"is corrupt: {label.lower()} {len(found) + 1} cannot be parsed. Copy the complete file again") from None
        found.append(Held(thing, written("CERTIFICATE" if labels is CERTIFICATES else label, der)))
    if found:
        return found
    wanted = "certificate" if labels is CERTIFICATES else "private key"
    said = next((OTHERS[label] for label in others if label in OTHERS), "") or ("" if others else binary(raw))
    raise Fault(said or f"contains no {wanted}. Use a PEM file with a -----BEGIN {wanted.upper()}----- line")


def chain(certificates: list[Held], keys: list[Held]) -> list[Held]:
    """The certificate of one of the keys, then those above it, each after what it signed; what is not above it is of no use to clients."""
    fitting = {key.public_key for key in keys}
    leaf = next((one for one in certificates if one.public_key in fitting), certificates[0])
    ordered = [leaf]
    for one in ordered:
        ordered += [above for above in certificates if above.thing.subject == one.thing.issuer and above not in ordered]
    return ordered


class LookupModule(LookupBase):
    """Ansible's way to find the lookup."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **options: Any) -> list[str]:
        self.set_options(var_options=variables, direct=options)
        self._variables = variables or {}
        want, beside = self.get_option("want"), self.get_option("beside")
        return [self._faults(str(path), beside) if want == "faults" else self._wanted(str(path), want, beside) for path in terms]

    def _read(self, path: str, labels: tuple[str, ...]) -> list[Held]:
        place = os.path.abspath(os.path.expanduser(path))
        if not os.path.isfile(place):  # not where the command was typed: where Ansible looks for a role's files
            place = self.find_file_in_search_path(self._variables, "files", path, ignore_missing=True) or place
        if not os.path.isfile(place):
            raise Fault("is not a file on the control machine. Create it or correct the path")
        return read(self._loader.get_text_file_contents(place, encoding="latin-1").encode("latin-1"), labels)

    def _faults(self, path: str, half: str) -> str:
        try:
            self._read(path, KEYS if half == "key" else CERTIFICATES)
        except Fault as fault:
            root, end = os.path.splitext(path)
            new = f"{root}.new.pem" if end == ".pem" else f"{root}.pem"
            return str(fault).format(file=shlex.quote(path), new=shlex.quote(new))
        return ""

    def _wanted(self, path: str, want: str, beside: str) -> str:
        if fault := self._faults(path, "key" if want == "key" else "certificates"):
            raise AnsibleError(f"{path} {fault}.")
        if want == "key":
            keys = self._read(path, KEYS)
            fitting = {one.public_key for one in self._read(beside, CERTIFICATES)} if beside else set()
            return next((key for key in keys if key.public_key in fitting), keys[0]).text
        found = self._read(path, CERTIFICATES)
        if want != "certificates":
            found = chain(found, self._read(beside, KEYS) if beside else [])
        return "".join(one.text for one in (found[:1] if want == "leaf" else found))

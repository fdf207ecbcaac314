"""Parses the certificates and keys in an operator's PEM file, or explains how to convert a file in another format."""

import base64
import binascii
import codecs
import re
from typing import Any, NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.serialization import pkcs7, pkcs12

BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----", re.S)
CERTIFICATES = ("CERTIFICATE", "X509 CERTIFICATE")
KEYS = ("PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY")
LOCKED = (
    "is protected by a passphrase, so services cannot load it at boot. Decrypt it: openssl pkey -in {file} -out {new}"
)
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
        return bytes(
            self.parsed.public_key().public_bytes(
                serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
            )
        )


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
        (
            x509.load_der_x509_certificate,
            "is a certificate in DER format. Convert it: openssl x509 -inform DER -in {file} -out {new}",
        ),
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
    return (
        "is in PKCS#12 format. Convert it, and use the new file as both certificate and key: "
        "openssl pkcs12 -in {file} -nodes -out {new}"
    )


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
            parsed = (
                x509.load_der_x509_certificate(der)
                if labels is CERTIFICATES
                else serialization.load_der_private_key(der, None)
            )
        except (ValueError, TypeError, binascii.Error):
            raise PemError(
                f"is corrupt: {label.lower()} {len(found) + 1} cannot be parsed. Copy the complete file again"
            ) from None
        found.append(PemObject(parsed, to_pem("CERTIFICATE" if labels is CERTIFICATES else label, der)))
    if found:
        return found
    wanted = "certificate" if labels is CERTIFICATES else "private key"
    message = next((UNUSABLE_LABELS[label] for label in others if label in UNUSABLE_LABELS), "") or (
        "" if others else diagnose_binary(raw)
    )
    raise PemError(message or f"contains no {wanted}. Use a PEM file with a -----BEGIN {wanted.upper()}----- line")


def chain(certificates: list[PemObject], keys: list[PemObject]) -> list[PemObject]:
    """The certificate that matches one of the keys, followed by its issuers in order.

    Unrelated certificates are dropped.
    """
    public_keys = {key.public_key for key in keys}
    leaf = next((one for one in certificates if one.public_key in public_keys), certificates[0])
    ordered = [leaf]
    for one in ordered:
        ordered += [
            issuer for issuer in certificates if issuer.parsed.subject == one.parsed.issuer and issuer not in ordered
        ]
    return ordered

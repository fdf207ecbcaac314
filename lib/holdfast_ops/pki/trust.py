"""Compares CA bundles as text, because every run imports the filters and `cryptography` is slow to load."""

import re

CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----(.+?)-----END CERTIFICATE-----", re.S)


def _certificates(bundle: str) -> set[str]:
    return {re.sub(r"[^A-Za-z0-9+/=]", "", body) for body in CERTIFICATE.findall(bundle)}


def shares_certificate(bundle: str, other: str) -> bool:
    """Whether two PEM bundles have a certificate in common, whatever their comments and line breaks."""
    return bool(_certificates(bundle) & _certificates(other))


FILTERS = {"shares_certificate": shares_certificate}

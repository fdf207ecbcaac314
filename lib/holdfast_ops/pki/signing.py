"""Signs the services' certificates with the private CA, for the action plugins of role pki. Times are Unix seconds."""

import hashlib
import ipaddress
import json
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

DAY = 86400
#: Certificates are backdated by this much, so that peers and clients whose clocks are behind accept them at once.
BACKDATE = DAY
#: Caps the supply of pre-signed renewals when the certificate lifetime is very short.
MAX_RENEWALS = 250
#: A host's supply of future certificates is replaced only when less than this fraction is left, so that most runs
#: change nothing.
REFILL_BELOW = 7 / 8
#: A host's signing request: host, names, public_keys by service, lifetime and renew_before.
Request = Mapping[str, Any]
CA_ARGUMENTS: dict[str, Any] = {
    "ca_file": {"type": "path", "required": True},
    "ca_key_file": {"type": "path", "required": True},
    "ca_passphrase": {"type": "str", "required": True},
}


def end_of(certificate: x509.Certificate) -> int:
    return int(certificate.not_valid_after_utc.timestamp())


def pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def subject(request: Request, service: str) -> x509.Name:
    """The certificate's subject, truncated to the 64 characters that a common name allows."""
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{service}.{request['host']}"[:64])])


def alternative_names(request: Request) -> list[x509.GeneralName]:
    kinds: dict[str, Callable[[str], Any]] = {
        "DNS": x509.DNSName,
        "URI": x509.UniformResourceIdentifier,
        "email": x509.RFC822Name,
    }
    names: list[x509.GeneralName] = []
    for name in request["names"]:
        kind, _, value = str(name).partition(":")
        if kind != "IP" and kind not in kinds:
            raise ValueError(f"{name} in pki_subject_alternative_names must begin with DNS:, IP:, URI: or email:")
        names.append(x509.IPAddress(ipaddress.ip_address(value)) if kind == "IP" else kinds[kind](value))
    return list(dict.fromkeys(names))


def public_key(request: Request, service: str) -> ec.EllipticCurvePublicKey:
    return cast(ec.EllipticCurvePublicKey, serialization.load_pem_public_key(request["public_keys"][service].encode()))


class Authority:
    """The private CA: the first certificate in the CA file.

    No certificate that it signs expires later than the CA does.
    """

    def __init__(self, arguments: Mapping[str, str]) -> None:
        self.certificate = x509.load_pem_x509_certificate(Path(arguments["ca_file"]).read_bytes())
        key = serialization.load_pem_private_key(
            Path(arguments["ca_key_file"]).read_bytes(), arguments["ca_passphrase"].encode()
        )
        self.key = cast(ec.EllipticCurvePrivateKey, key)
        self.end = end_of(self.certificate)

    def sign(self, request: Request, service: str, start: int) -> x509.Certificate:
        key = public_key(request, service)
        try:
            own = self.certificate.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
        except x509.ExtensionNotFound:
            own = x509.SubjectKeyIdentifier.from_public_key(self.key.public_key())
        return (
            x509.CertificateBuilder()
            .subject_name(subject(request, service))
            .issuer_name(self.certificate.subject)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(datetime.fromtimestamp(start - BACKDATE, UTC))
            .not_valid_after(datetime.fromtimestamp(min(start + request["lifetime"], self.end), UTC))
            .add_extension(x509.SubjectAlternativeName(alternative_names(request)), critical=False)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(x509.KeyUsage(True, *[False] * 8), critical=True)  # digitalSignature only
            .add_extension(
                x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]),
                critical=False,
            )
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(own), critical=False)
            .sign(self.key, hashes.SHA256())
        )

    def reusable(self, request: Request, service: str, text: str, now: int) -> x509.Certificate | None:
        """The certificate in `text`, if it matches the request and this CA and is not due for renewal."""
        try:
            certificate = x509.load_pem_x509_certificate(text.encode())
            certificate.verify_directly_issued_by(self.certificate)
            names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        except (ValueError, TypeError, InvalidSignature, x509.ExtensionNotFound):
            return None
        start, end = certificate.not_valid_before_utc.timestamp(), end_of(certificate)
        wanted = (subject(request, service), set(alternative_names(request)), public_key(request, service))
        matches = (certificate.subject, set(names), certificate.public_key()) == wanted and end - start <= request[
            "lifetime"
        ] + BACKDATE
        return certificate if matches and start <= now and end >= min(now + request["renew_before"], self.end) else None

    def issue(self, request: Request, installed: Mapping[str, str], now: int) -> tuple[dict[str, str], dict[str, int]]:
        """Returns new certificates for the services that have no reusable one, and the expiry time for every
        service.
        """
        signed, ends = {}, {}
        for service in request["public_keys"]:
            if not (certificate := self.reusable(request, service, installed[service], now)):
                certificate = self.sign(request, service, now)
                signed[service] = pem(certificate)
            ends[service] = end_of(certificate)
        return signed, ends

    def identity(self, request: Request) -> str:
        """A hash of the CA and the request.

        When it changes, the pre-signed certificates must be replaced even if still valid.
        """
        return hashlib.sha256(json.dumps([pem(self.certificate), request], sort_keys=True).encode()).hexdigest()

    def horizon(self, request: Request, now: int, seconds: float) -> float:
        """The time that pre-signed certificates should cover: `seconds` from now, limited by MAX_RENEWALS and the CA's
        expiry.
        """
        return float(min(now + seconds, now + MAX_RENEWALS * (request["lifetime"] - request["renew_before"]), self.end))

    def supply(self, request: Request, ends: Mapping[str, int], until: float) -> dict[str, Any]:
        """Pre-sign each service's renewals, as [due time, certificate] pairs.

        A series starts with the period of the installed certificate, which expires at ends[service], and lasts to at
        least `until`.
        """
        lifetime, series, last = request["lifetime"], {}, []
        period = lifetime - request["renew_before"]
        for service, end in ends.items():
            starts = [end - lifetime]
            while starts[-1] + lifetime < until:
                starts.append(starts[-1] + period)
            series[service] = [[start, pem(self.sign(request, service, start))] for start in starts]
            last.append(min(starts[-1] + lifetime, self.end))
        return {"identity": self.identity(request), "end": min(last), "series": series}

    def refill(
        self, issued: list[dict[str, Any]], supplies: Mapping[str, Any], now: int, seconds: float
    ) -> dict[str, Any]:
        """New supplies by host, for those whose stored supply is outdated or low.

        `issued` has each host's `request` and `ends`.
        """
        signed = {}
        for one in issued:
            request = one["request"]
            stored, until = supplies.get(request["host"], {}), self.horizon(request, now, seconds)
            if stored.get("identity") != self.identity(request) or stored["end"] < now + (until - now) * REFILL_BELOW:
                signed[request["host"]] = self.supply(request, one["ends"], until)
        return signed

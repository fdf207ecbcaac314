"""Preflight checks of an operator-supplied edge certificate and of the private CA.

To save time, each case is a host with its own files in a single playbook run.
"""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.x509.oid import ExtendedKeyUsageOID

from tests.support import ROOT
from tests.support.authority import Authority, Given, Key, pem
from tests.support.loaded_python import ansible_vault
from tests.support.plays import run_play
from tests.support.programs import succeeded

NAME, PASSPHRASE = "kv.example.net", "a passphrase for one test"
PLAY = """
- hosts: all
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.include_role: {name: "{{ role }}", tasks_from: "{{ tasks_from }}"}
        - ansible.builtin.copy: {content: passed, dest: "{{ said_file }}"}
      rescue:
        - ansible.builtin.copy: {content: "{{ results | map(attribute='msg') | join(' ') }}", dest: "{{ said_file }}"}
          vars: {results: "{{ ansible_failed_result.results | default([ansible_failed_result]) }}"}
"""


def supplied(days: float = 90, made_with: Key | None = None, name: str = NAME, **changes: Callable[[Given], object]):
    """Return a function that sets up a test case with an operator-supplied certificate.

    `changes` maps `certificate`, `key`, `trust` or `names` to a function that returns the new value. None deletes the
    file.
    """

    def make(place: Path) -> dict[str, object]:
        bundle = Given(place, name, days, key=made_with)
        for part, change in changes.items():
            if part == "names":
                bundle.variables["edge_server_names"] = change(bundle)
            elif (text := change(bundle)) is None:
                bundle.files[part].unlink()
            else:
                bundle.write(part, str(text))
        return {"role": "edge", "tasks_from": "preflight_certificate", **bundle.variables}

    return make


def issued(**wrong: object):
    """Return a function that reissues the certificate from the same CA.

    `wrong` holds the `issue` arguments that make it invalid.
    """

    def change(bundle: Given) -> str:
        certificate, _ = bundle.intermediate.issue([NAME], key=bundle.key, **wrong)
        return pem(certificate) + pem(bundle.intermediate.certificate)

    return change


def self_signed_ca(place: Path) -> dict[str, object]:
    """Set up a test case whose edge certificate is a self-signed CA certificate, as `openssl req -x509` creates."""
    variables = supplied()(place)
    own = Authority(NAME)
    for part, text in {"certificate": pem(own.certificate), "key": pem(own.key), "trust": pem(own.certificate)}.items():
        (place / f"{part}.pem").write_text(text)
    return variables


def in_one_file(place: Path) -> dict[str, object]:
    variables = supplied()(place)
    both = (place / "key.pem").read_text() + (place / "certificate.pem").read_text()
    (place / "certificate.pem").write_text(both)
    return variables | {"edge_key_file": variables["edge_certificate_file"]}


def vaulted(bundle: Given) -> str:
    password = bundle.files["key"].parent.parent / "password"
    command = [
        ansible_vault(bundle.files["key"].parent),
        "encrypt",
        "--vault-password-file",
        password,
        bundle.files["key"],
    ]
    subprocess.run(command, cwd=ROOT, capture_output=True, check=True)
    return bundle.files["key"].read_text()


def expiring_intermediate(place: Path) -> dict[str, object]:
    variables = supplied()(place)
    root = Authority("Test root")
    ending = Authority("Test intermediate", under=root, days=5)
    certificate, key = ending.issue([NAME])
    for part, text in {
        "certificate": pem(certificate) + pem(ending.certificate),
        "key": pem(key),
        "trust": pem(root.certificate),
    }.items():
        (place / f"{part}.pem").write_text(text)
    return variables


def ca(
    days: float = 3650,
    certificate: str = "",
    key: Callable[[Authority], str] = lambda authority: pem(authority.key, PASSPHRASE),
):
    """Return a function that writes the private CA's files for a test case.

    If `key` returns '', the key file is omitted.
    """

    def make(place: Path) -> dict[str, object]:
        authority = Authority("Holdfast CA", days=days)
        for name, text in {"ca.pem": certificate or pem(authority.certificate), "ca.key": key(authority)}.items():
            if text:
                (place / name).write_text(text)
        files = {"pki_ca_file": str(place / "ca.pem"), "pki_ca_key_file": str(place / "ca.key")}
        return {
            "role": "pki",
            "tasks_from": "preflight",
            "pki_ca_passphrase": PASSPHRASE,
            "pki_subject_alternative_names": [],
            **files,
        }

    return make


def named(*names: str):
    """Return a function that sets up a test case in which the host has these subject alternative names."""
    return lambda place: ca()(place) | {"pki_subject_alternative_names": list(names)}


def no_ca_yet(place: Path) -> dict[str, object]:
    variables = ca()(place)
    for path in place.glob("ca.*"):
        path.unlink()
    return variables


CASES = {
    "good": (supplied(), "^passed$"),
    "wildcard-and-rsa": (
        supplied(made_with=rsa.generate_private_key(65537, 2048), name="*.example.net", names=lambda _: [NAME]),
        "^passed$",
    ),
    "in-one-file": (in_one_file, "^passed$"),
    "intermediate-first": (
        supplied(certificate=lambda bundle: pem(bundle.intermediate.certificate) + pem(bundle.certificate)),
        "^passed$",
    ),
    "roots-from-windows": (
        supplied(trust=lambda bundle: "\ufeff" + pem(bundle.root.certificate).replace("\n", "\r\n")),
        "^passed$",
    ),
    "key-in-a-vault": (supplied(key=vaulted), "^passed$"),
    "key-of-another": (
        supplied(key=lambda _: pem(Authority("x").key)),
        r"^edge_key_file .* does not match edge_certificate_file",
    ),
    "key-with-a-passphrase": (
        supplied(key=lambda bundle: pem(bundle.key, PASSPHRASE)),
        "edge_key_file .* openssl pkey -in",
    ),
    "key-is-no-file": (supplied(key=lambda _: None), "edge_key_file .* not a file"),
    "without-the-intermediate": (
        supplied(certificate=lambda bundle: pem(bundle.certificate)),
        r"unable to get local issuer certificate\. Append the intermediates",
    ),
    "foreign-root": (supplied(trust=lambda _: pem(Authority("Test root").certificate)), "root in edge_trust_file"),
    "no-certificate": (supplied(certificate=lambda _: "nothing of the kind\n"), "BEGIN CERTIFICATE"),
    "no-names": (supplied(names=lambda _: []), "^edge_certificate_file needs edge_key_file"),
    "name-lacking": (
        supplied(names=lambda _: [NAME, "other.example.net"]),
        "lacks the name other.example.net of edge_server_names; it has DNS:kv.example.net",
    ),
    "common-name-only": (
        supplied(certificate=issued(in_common_name_only=True)),
        (
            r"has a common name \(kv\.example\.net\) but no subject alternative name.* "
            r"subjectAltName=DNS:kv\.example\.net\.$"
        ),
    ),
    "for-clients": (
        supplied(certificate=issued(use=ExtendedKeyUsageOID.CLIENT_AUTH)),
        "is for TLS Web Client Authentication only",
    ),
    "a-cas-own": (self_signed_ca, "is a CA certificate.*CA:FALSE"),
    "not-begun": (supplied(certificate=issued(begins=1)), "not yet valid .* clock"),
    "hosts-own-name": (supplied(names=lambda _: [NAME, "hosts-own-name"]), "^edge_server_names .* hosts-own-name"),
    "ended": (supplied(days=-1), "has expired .* Renew"),
    "ends-within-a-week": (supplied(days=6.9), "within 7 days .* Renew"),
    "intermediate-ends": (expiring_intermediate, "certificate has expired"),
    "weak-key": (supplied(made_with=rsa.generate_private_key(65537, 1024)), "RSA of 2048 bits or more"),  # noqa: S505
    "ca-good": (ca(), "^passed$"),
    "ca-not-there-yet": (no_ca_yet, "^passed$"),
    "ca-ended": (ca(days=-1), "^pki_ca_file .* expired .* roles/pki/README.md"),
    "ca-key-of-another": (
        ca(key=lambda _: pem(Authority("Holdfast CA").key, PASSPHRASE)),
        "^pki_ca_key_file .* match pki_ca_file",
    ),
    "ca-other-passphrase": (
        ca(key=lambda bundle: pem(bundle.key, "another")),
        r"with pki_ca_passphrase \(.*passphrase",
    ),
    "ca-without-its-key": (ca(key=lambda _: ""), "pki_ca_file .* pki_ca_key_file .* is missing"),
    "addresses": (named("DNS:a1", "IP:192.0.2.255", "IP:127.0.0.1", "IP:2001:db8::1", "IP:::1"), "^passed$"),
    "address-by-name": (
        named("IP:127.0.0.1", "IP:ops2.example.net"),
        r"^address-by-name: .* has IP:ops2\.example\.net, .*ansible_host",
    ),
    "address-out-of-range": (named("IP:192.0.2.256"), "IP:192.0.2.256.*ansible_host"),
    "ca-is-no-certificate": (ca(certificate="nothing of the kind\n"), "^pki_ca_file .* no certificate"),
}


@pytest.fixture(scope="module")
def messages(tmp_path_factory) -> dict[str, str]:
    """Case -> preflight's error message, or `passed`."""
    place = tmp_path_factory.mktemp("certificates")
    (place / "password").write_text("a password for one test\n")
    hosts, files = {}, {}
    for name, (make, _expected) in CASES.items():
        (place / name).mkdir()
        files[name] = place / name / "said"
        hosts[name] = {**make(place / name), "said_file": str(files[name])}
    done = succeeded(run_play(place, PLAY, "--vault-password-file", place / "password", hosts=hosts))
    assert PASSPHRASE not in done.stdout and "PRIVATE KEY" not in done.stdout
    return {name: " ".join(path.read_text().split()) for name, path in files.items()}


@pytest.mark.parametrize("case", CASES)
def test_preflight_accepts_valid_certificates_and_explains_invalid_ones(messages, case):
    assert re.search(CASES[case][1], messages[case]), messages[case]

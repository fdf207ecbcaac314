"""The given_pem lookup accepts common certificate and key files, suggests a conversion for the rest, and never leaks a
key.
"""

import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader
from cryptography.hazmat.primitives.asymmetric import rsa

from tests.support import ROOT
from tests.support.authority import Authority, Given, pem
from tests.support.plays import entry_point, run_play
from tests.support.role_modules import copy_common, copy_role

NAME = "kv.example.net"
lookup_loader.add_directory(str(ROOT / "plugins/lookup"))


def lookup(path: Path, **options: str) -> str:
    return lookup_loader.get("given_pem", loader=DataLoader()).run([str(path)], {}, **options)[0]


def openssl(*arguments: object, given: str = "") -> str:
    done = subprocess.run(["openssl", *map(str, arguments)], input=given, capture_output=True, text=True, check=True)
    return done.stdout


@pytest.fixture(scope="module")
def bundle_files(tmp_path_factory) -> Given:
    return Given(tmp_path_factory.mktemp("given"), NAME, key=rsa.generate_private_key(65537, 2048))


def pem_variants(bundle_files: Given) -> dict[str, bytes]:
    """Variant name -> a file with certificate, intermediate and key, as some tool or editor would save it."""
    leaf, intermediate, root, key = (
        pem(bundle_files.certificate),
        pem(bundle_files.intermediate.certificate),
        pem(bundle_files.root.certificate),
        pem(bundle_files.key),
    )
    bags = "Bag Attributes\n    friendlyName: kv\nsubject=CN = kv.example.net\nKey Attributes: <No Attributes>\n"
    old = openssl("pkey", "-traditional", given=key)
    assert "BEGIN RSA PRIVATE KEY" in old
    plain = leaf + intermediate + key
    return {
        "key-last": plain.encode(),
        "key-first": (key + leaf + intermediate).encode(),
        "key-in-between": (leaf + key + intermediate).encode(),
        "chain-upside-down": (root + intermediate + leaf + key).encode(),
        "pkcs1": (old + leaf + intermediate).encode(),
        "bag-attributes": (bags + leaf + bags + intermediate + bags + key).encode(),
        "windows": b"\xef\xbb\xbf" + plain.replace("\n", "\r\n").encode(),
        "utf-16": plain.encode("utf-16"),
        "old-mac": plain.replace("\n", "\r").encode(),
        "no-last-newline": plain.rstrip().encode(),
        "put-together-without-newlines": (leaf.strip() + intermediate.strip() + key.strip()).encode(),
        "spaces-around": "\n".join(f"  {line} " for line in plain.splitlines()).encode(),
        "umlauts-in-a-comment": "# Schlüssel für München\n".encode("latin-1") + plain.encode(),
        "another-certificate-in-it": (pem(Authority("Another").certificate) + plain).encode(),
    }


def test_every_pem_variant_is_accepted(bundle_files, tmp_path):
    wanted = pem(bundle_files.certificate) + pem(bundle_files.intermediate.certificate)
    for name, raw in pem_variants(bundle_files).items():
        (tmp_path / "both").write_bytes(raw)
        shown = lookup(tmp_path / "both", want="chain", beside=str(tmp_path / "both"))
        assert shown.removesuffix(pem(bundle_files.root.certificate)) == wanted, name
        assert lookup(tmp_path / "both", want="leaf", beside=str(tmp_path / "both")) == pem(bundle_files.certificate), (
            name
        )
        key = lookup(tmp_path / "both", want="key", beside=str(tmp_path / "both"))
        assert openssl("pkey", given=key) == pem(bundle_files.key) and key.count("BEGIN") == 1, name
        assert "PRIVATE" not in lookup(tmp_path / "both"), name


def test_a_key_preceded_by_ec_parameters_is_accepted(tmp_path):
    text = openssl("ecparam", "-name", "prime256v1", "-genkey")
    assert text.startswith("-----BEGIN EC PARAMETERS-----") and "BEGIN EC PRIVATE KEY" in text
    (tmp_path / "key").write_text(text)
    assert openssl("pkey", given=lookup(tmp_path / "key", want="key")) == openssl("pkey", given=text)


def test_the_matching_key_is_chosen_from_several(bundle_files, tmp_path):
    (tmp_path / "keys").write_text(pem(Authority("x").key) + pem(bundle_files.key))
    assert lookup(tmp_path / "keys", want="key", beside=str(bundle_files.files["certificate"])) == pem(bundle_files.key)


def test_a_ca_bundle_is_returned_unchanged():
    """The system bundle covers the quirks of real CA certificates."""
    bundle = Path("/etc/ssl/certs/ca-certificates.crt")
    assert lookup(bundle) == bundle.read_text()


def in_der(bundle_files: Given, place: Path) -> str:
    return openssl("x509", "-in", bundle_files.files["certificate"], "-outform", "DER", "-out", place)


def in_pkcs12(bundle_files: Given, place: Path) -> str:
    return openssl(
        "pkcs12",
        "-export",
        "-in",
        bundle_files.files["certificate"],
        "-inkey",
        bundle_files.files["key"],
        "-passout",
        "pass:secret",
        "-out",
        place,
    )


def in_pkcs7(bundle_files: Given, place: Path, form: str = "DER") -> str:
    return openssl(
        "crl2pkcs7", "-nocrl", "-certfile", bundle_files.files["certificate"], "-outform", form, "-out", place
    )


def key_in_der(bundle_files: Given, place: Path) -> str:
    return openssl("pkey", "-in", bundle_files.files["key"], "-outform", "DER", "-out", place)


def key_locked(bundle_files: Given, place: Path) -> str:
    return openssl("pkey", "-in", bundle_files.files["key"], "-aes256", "-passout", "pass:secret", "-out", place)


def key_locked_the_old_way(bundle_files: Given, place: Path) -> str:
    return openssl(
        "rsa", "-in", bundle_files.files["key"], "-traditional", "-aes256", "-passout", "pass:secret", "-out", place
    )


ENCRYPTED = (in_pkcs12, key_locked, key_locked_the_old_way)
OTHER_FORMS = {  # function that writes the file -> (the part requested, text expected in the error)
    in_der: ("certificates", "DER"),
    in_pkcs12: ("certificates", "PKCS#12"),
    in_pkcs7: ("certificates", "PKCS#7"),
    lambda bundle_files, place: in_pkcs7(bundle_files, place, "PEM"): ("certificates", "PKCS#7"),
    key_in_der: ("key", "DER"),
    key_locked: ("key", "passphrase"),
    key_locked_the_old_way: ("key", "passphrase"),
}


@pytest.mark.parametrize("save", OTHER_FORMS, ids=lambda save: save.__name__.replace("<lambda>", "in_pkcs7_as_text"))
def test_the_suggested_conversion_produces_a_usable_file(bundle_files, tmp_path, save: Callable[[Given, Path], str]):
    part, expected = OTHER_FORMS[save]
    given = tmp_path / "a file.kv"
    save(bundle_files, given)
    fault = lookup(given, want="faults", beside=part)
    assert expected in fault, fault
    command = fault[fault.index("openssl ") :]
    env = os.environ | {"PASSPHRASE": "secret"}
    passin = " -passin env:PASSPHRASE" if save in ENCRYPTED else ""  # an operator would be prompted
    subprocess.run(["sh", "-ec", command + passin], env=env, capture_output=True, check=True)
    assert lookup(given.with_suffix(".pem"), want="faults", beside=part) == ""


@pytest.mark.parametrize(
    ("text", "part", "expected"),
    [
        ("nothing of the kind\n", "certificates", "-----BEGIN CERTIFICATE-----"),
        ("", "key", "-----BEGIN PRIVATE KEY-----"),
        ("{certificate}", "key", "-----BEGIN PRIVATE KEY-----"),
        ("{request}", "certificates", "CSR"),
        ("{certificate:.400}\n-----END CERTIFICATE-----\n", "certificates", "certificate 1 "),
    ],
)
def test_a_file_with_the_wrong_content_gets_a_specific_error(bundle_files, tmp_path, text, part, expected):
    request = openssl("req", "-new", "-key", bundle_files.files["key"], "-subj", "/CN=kv.example.net")
    (tmp_path / "x").write_text(text.format(certificate=pem(bundle_files.certificate), request=request))
    assert expected in lookup(tmp_path / "x", want="faults", beside=part)


# The task files that copy a certificate: role, task file, the variable with the source path, and the destination.
COPIES = [
    ("edge", "given_certificate", "edge_certificate_file", "etc/holdfast/edge/given/tls.crt"),
    ("baseline", "extra_ca", "baseline_extra_ca_certificates", "usr/local/share/ca-certificates/holdfast-extra.crt"),
    ("images", "extra_ca", "images_extra_ca_certificates", "build/extra_ca.pem"),
    ("docker_engine", "registry_access", "docker_engine_registry_ca_file", "etc/docker/certs.d/127.0.0.1/ca.crt"),
    ("dns_failover", "authority", "dns_failover_ca_file", "etc/holdfast/dns_failover/ca.pem"),
    ("pki", "trust", "pki_ca_file", "etc/holdfast/tls/edge/ca.pem"),
]


@pytest.mark.parametrize("strategy", [pytest.param("linear", marks=pytest.mark.long), "mitogen_linear"])
def test_no_private_key_is_logged_or_written_to_a_public_file(bundle_files, tmp_path, strategy):
    """Worst case: -vvv, --diff and one file with both certificate and key.

    The tasks are real, apart from their destination.
    """
    (tmp_path / "both.pem").write_text(
        pem(bundle_files.certificate) + pem(bundle_files.intermediate.certificate) + pem(bundle_files.key)
    )
    variables = {
        "dns_failover_provider": "gdnsd",
        "docker_engine_registry_address": "127.0.0.1",
        "docker_engine_registry_username": "holdfast",
        "docker_engine_registry_password": "a password",
        "edge_key_file": str(tmp_path / "both.pem"),
        "images_build_directory": str(tmp_path / "build"),
        "pki_certificates": [{"name": "edge"}],
    }
    copy_common(tmp_path / "roles")
    for role, _, variable, destination in COPIES:
        copy_role(tmp_path, role, moved=("/etc/", "/usr/local/", "/root/"))
        (tmp_path / destination).parent.mkdir(parents=True)
        variables[variable] = str(tmp_path / "both.pem")
    play = {"tasks": [entry_point(role, file) for role, file, *_ in COPIES]}
    done = run_play(tmp_path, play, "--diff", "-vvv", variables=variables, ANSIBLE_STRATEGY=strategy)
    assert done.returncode == 0, done.stdout[-3000:]
    secret = [line for line in pem(bundle_files.key).splitlines() if "-----" not in line]
    shown = done.stdout + done.stderr
    assert "BEGIN CERTIFICATE" in shown, "control: public content does appear in the output"
    assert "PRIVATE KEY" not in shown and not [line for line in secret if line in shown]
    files = [path for top in ("etc", "usr", "root", "build") for path in (tmp_path / top).rglob("*") if path.is_file()]
    with_a_key = {path: path.stat().st_mode & 0o777 for path in files if "PRIVATE KEY" in path.read_text()}
    assert with_a_key == {tmp_path / "etc/holdfast/edge/given/tls.key": 0o400}
    assert all((tmp_path / destination).read_text().startswith("-----BEGIN CERTIFICATE") for *_, destination in COPIES)

"""Certificates and keys as people save them are taken, or refused with the command that helps; and no key gets out with them."""

import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader
from authority import Authority, Given, pem
from cryptography.hazmat.primitives.asymmetric import rsa
from loaded_ansible import ROOT
from plays import run_play

NAME = "kv.example.net"
lookup_loader.add_directory(str(ROOT / "plugins/lookup"))


def look(path: Path, **options: str) -> str:
    return lookup_loader.get("given_pem", loader=DataLoader()).run([str(path)], {}, **options)[0]


def openssl(*arguments: object, given: str = "") -> str:
    done = subprocess.run(["openssl", *map(str, arguments)], input=given, capture_output=True, text=True, check=True)
    return done.stdout


@pytest.fixture(scope="module")
def held(tmp_path_factory) -> Given:
    return Given(tmp_path_factory.mktemp("given"), NAME, key=rsa.generate_private_key(65537, 2048))


def as_people_save_it(held: Given) -> dict[str, bytes]:
    """Name -> one file with certificate, intermediate and key, each in a form that some tool or editor makes."""
    own, above, root, key = pem(held.certificate), pem(held.intermediate.certificate), pem(held.root.certificate), pem(held.key)
    bags = "Bag Attributes\n    friendlyName: kv\nsubject=CN = kv.example.net\nKey Attributes: <No Attributes>\n"
    old = openssl("pkey", "-traditional", given=key)
    assert "BEGIN RSA PRIVATE KEY" in old
    plain = own + above + key
    return {
        "key-last": plain.encode(),
        "key-first": (key + own + above).encode(),
        "key-in-between": (own + key + above).encode(),
        "chain-upside-down": (root + above + own + key).encode(),
        "pkcs1": (old + own + above).encode(),
        "bag-attributes": (bags + own + bags + above + bags + key).encode(),
        "windows": b"\xef\xbb\xbf" + plain.replace("\n", "\r\n").encode(),
        "utf-16": plain.encode("utf-16"),
        "old-mac": plain.replace("\n", "\r").encode(),
        "no-last-newline": plain.rstrip().encode(),
        "put-together-without-newlines": (own.strip() + above.strip() + key.strip()).encode(),
        "spaces-around": "\n".join(f"  {line} " for line in plain.splitlines()).encode(),
        "umlauts-in-a-comment": "# Schlüssel für München\n".encode("latin-1") + plain.encode(),
        "another-certificate-in-it": (pem(Authority("Another").certificate) + plain).encode(),
    }


def test_it_is_taken_however_it_was_saved(held, tmp_path):
    wanted = pem(held.certificate) + pem(held.intermediate.certificate)
    for name, raw in as_people_save_it(held).items():
        (tmp_path / "both").write_bytes(raw)
        shown = look(tmp_path / "both", want="chain", beside=str(tmp_path / "both"))
        assert shown.removesuffix(pem(held.root.certificate)) == wanted, name
        assert look(tmp_path / "both", want="leaf", beside=str(tmp_path / "both")) == pem(held.certificate), name
        key = look(tmp_path / "both", want="key", beside=str(tmp_path / "both"))
        assert openssl("pkey", given=key) == pem(held.key) and key.count("BEGIN") == 1, name
        assert "PRIVATE" not in look(tmp_path / "both"), name


def test_a_key_with_its_curve_before_it_is_taken(tmp_path):
    text = openssl("ecparam", "-name", "prime256v1", "-genkey")
    assert text.startswith("-----BEGIN EC PARAMETERS-----") and "BEGIN EC PRIVATE KEY" in text
    (tmp_path / "key").write_text(text)
    assert openssl("pkey", given=look(tmp_path / "key", want="key")) == openssl("pkey", given=text)


def test_of_several_keys_it_takes_the_one_that_fits(held, tmp_path):
    (tmp_path / "keys").write_text(pem(Authority("x").key) + pem(held.key))
    assert look(tmp_path / "keys", want="key", beside=str(held.files["certificate"])) == pem(held.key)


def test_a_bundle_of_roots_is_taken_whole_and_in_its_order():
    """The system's own, with everything that CAs put into theirs."""
    bundle = Path("/etc/ssl/certs/ca-certificates.crt")
    assert look(bundle) == bundle.read_text()


def in_der(held: Given, place: Path) -> str:
    return openssl("x509", "-in", held.files["certificate"], "-outform", "DER", "-out", place)


def in_pkcs12(held: Given, place: Path) -> str:
    return openssl(
        "pkcs12", "-export", "-in", held.files["certificate"], "-inkey", held.files["key"], "-passout", "pass:secret", "-out", place
    )


def in_pkcs7(held: Given, place: Path, form: str = "DER") -> str:
    return openssl("crl2pkcs7", "-nocrl", "-certfile", held.files["certificate"], "-outform", form, "-out", place)


def key_in_der(held: Given, place: Path) -> str:
    return openssl("pkey", "-in", held.files["key"], "-outform", "DER", "-out", place)


def key_locked(held: Given, place: Path) -> str:
    return openssl("pkey", "-in", held.files["key"], "-aes256", "-passout", "pass:secret", "-out", place)


def key_locked_the_old_way(held: Given, place: Path) -> str:
    return openssl("rsa", "-in", held.files["key"], "-traditional", "-aes256", "-passout", "pass:secret", "-out", place)


OTHER_FORMS = {  # what was saved -> the half that was wanted, and what is said
    in_der: ("certificates", "DER"),
    in_pkcs12: ("certificates", "PKCS#12"),
    in_pkcs7: ("certificates", "PKCS#7"),
    lambda held, place: in_pkcs7(held, place, "PEM"): ("certificates", "PKCS#7"),
    key_in_der: ("key", "DER"),
    key_locked: ("key", "passphrase"),
    key_locked_the_old_way: ("key", "passphrase"),
}


@pytest.mark.parametrize("save", OTHER_FORMS, ids=lambda save: save.__name__.replace("<lambda>", "in_pkcs7_as_text"))
def test_the_command_that_it_names_makes_a_file_that_is_taken(held, tmp_path, save: Callable[[Given, Path], str]):
    half, said = OTHER_FORMS[save]
    given = tmp_path / "a file.kv"
    save(held, given)
    fault = look(given, want="faults", beside=half)
    assert said in fault, fault
    command = fault[fault.index("openssl ") :]
    env = os.environ | {"PASSPHRASE": "secret"}
    asked = " -passin env:PASSPHRASE" if "secret" in str(save.__code__.co_consts) else ""  # who types it is asked
    subprocess.run(["sh", "-ec", command + asked], env=env, capture_output=True, check=True)
    assert look(given.with_suffix(".pem"), want="faults", beside=half) == ""


@pytest.mark.parametrize(
    ("text", "half", "said"),
    [
        ("nothing of the kind\n", "certificates", "-----BEGIN CERTIFICATE-----"),
        ("", "key", "-----BEGIN PRIVATE KEY-----"),
        ("{certificate}", "key", "-----BEGIN PRIVATE KEY-----"),
        ("{request}", "certificates", "CSR"),
        ("{certificate:.400}\n-----END CERTIFICATE-----\n", "certificates", "certificate 1 "),
    ],
)
def test_what_is_something_else_is_called_by_its_name(held, tmp_path, text, half, said):
    request = openssl("req", "-new", "-key", held.files["key"], "-subj", "/CN=kv.example.net")
    (tmp_path / "x").write_text(text.format(certificate=pem(held.certificate), request=request))
    assert said in look(tmp_path / "x", want="faults", beside=half)


# Each task that hands a certificate on: its role, file and name, and the variable that names the user's file.
HANDED_ON = [
    ("edge", "given_certificate", "Write the custom certificate", "edge_certificate_file"),
    ("edge", "given_certificate", "Write the custom certificate's key", "edge_key_file"),
    ("baseline", "configure", "Write the extra CA certificates", "baseline_extra_ca_certificates"),
    ("images", "build", "Write the extra CA certificates for the build", "images_extra_ca_certificates"),
    ("docker_engine", "configure", "Write the registry's CA certificate", "docker_engine_registry_ca_file"),
    ("dns_failover", "authority", "Install the edges' CA certificate", "dns_failover_ca_file"),
    ("pki", "trust", "Write the CA's certificate for each service", "pki_ca_file"),
]


@pytest.mark.parametrize("strategy", [pytest.param("linear", marks=pytest.mark.long), "mitogen_linear"])
def test_no_key_is_shown_or_lies_where_others_can_read_it(held, tmp_path, strategy):
    """With the most that Ansible can say, and one file for everything. The tasks are the roles' own, but for where they write."""
    (tmp_path / "both.pem").write_text(pem(held.certificate) + pem(held.intermediate.certificate) + pem(held.key))
    (tmp_path / "out").mkdir()
    tasks, variables = [], {"dns_failover_provider": "gdnsd", "pki_certificates": [{"name": "edge"}]}
    for role, file, name, variable in HANDED_ON:
        found = yaml.safe_load((ROOT / f"roles/{role}/tasks/{file}.yml").read_text())
        [task] = [each for each in found if each["name"] == name]
        place = {"dest": str(tmp_path / f"out/{variable}")}
        copied = {part: value for part, value in task["ansible.builtin.copy"].items() if part not in ("owner", "group")} | place
        tasks.append({part: value for part, value in task.items() if part != "notify"} | {"ansible.builtin.copy": copied})
        variables |= {variable: str(tmp_path / "both.pem")}
        vars_file = ROOT / f"roles/{role}/vars/main.yml"
        variables |= yaml.safe_load(vars_file.read_text()) if vars_file.exists() else {}
    (tmp_path / "vars.yml").write_text(yaml.safe_dump(variables))
    done = run_play(tmp_path, {"tasks": tasks}, "-e", f"@{tmp_path}/vars.yml", "--diff", "-vvv", ANSIBLE_STRATEGY=strategy)
    assert done.returncode == 0, done.stdout[-3000:]
    secret = [line for line in pem(held.key).splitlines() if "-----" not in line]
    shown = done.stdout + done.stderr
    assert "BEGIN CERTIFICATE" in shown, "the control: what is no secret is shown"
    assert "PRIVATE KEY" not in shown and not [line for line in secret if line in shown]
    files = {path.name: path for path in (tmp_path / "out").iterdir()}
    assert set(files) == {variable for *_, variable in HANDED_ON}
    with_a_key = {name: path.stat().st_mode & 0o777 for name, path in files.items() if "PRIVATE KEY" in path.read_text()}
    assert with_a_key == {"edge_key_file": 0o400}
    assert all(re.match("-----BEGIN CERTIFICATE", path.read_text()) for name, path in files.items() if name != "edge_key_file")

"""CA rotation on the control machine: which CA signs and which are trusted at each stage, and recovery from an
interruption.
"""

import json
import subprocess
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

from tests.support.plays import run_play

PASSPHRASE = "a passphrase for one test"


def run(place: Path, entry_point: str, stage: str = "") -> subprocess.CompletedProcess[str]:
    files = {"pki_ca_file": f"{place}/ca.pem", "pki_ca_key_file": f"{place}/ca.key", "pki_ca_passphrase": PASSPHRASE}
    given = files | {"stage": stage, "pki_subject_alternative_names": []}
    task = {"ansible.builtin.import_role": {"name": "pki", "tasks_from": entry_point}}
    return run_play(place, {"tasks": [task]}, "-e", json.dumps(given))


def run_ok(place: Path, entry_point: str, stage: str = "") -> None:
    done = run(place, entry_point, stage)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-1000:]


def trusted(place: Path) -> list[x509.Certificate]:
    return x509.load_pem_x509_certificates((place / "ca.pem").read_bytes())


def signs(place: Path, ca: x509.Certificate) -> bool:
    key = load_pem_private_key((place / "ca.key").read_bytes(), PASSPHRASE.encode()).public_key()
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo) == ca.public_key().public_bytes(
        Encoding.DER, PublicFormat.SubjectPublicKeyInfo
    )


@pytest.fixture
def place(tmp_path) -> Path:
    run_ok(tmp_path, "ca")
    return tmp_path


def test_the_accept_use_and_drop_stages_replace_the_ca_and_are_idempotent(place):
    (old,) = trusted(place)
    assert "stage=accept" in run(place, "ca_stage", "use").stdout and trusted(place) == [old]
    run_ok(place, "ca_stage", "accept")
    first, new = trusted(place)
    assert first == old and signs(place, old) and new.public_key() != old.public_key()
    run_ok(place, "ca_stage", "accept")
    assert trusted(place) == [old, new], "repeating the accept stage must reuse the new CA"
    run_ok(place, "ca")
    assert trusted(place) == [old, new], "an ordinary run must not change the CAs during a rotation"
    run_ok(place, "ca_stage", "use")
    assert trusted(place) == [new, old] and signs(place, new)
    run_ok(place, "ca_stage", "use")
    run_ok(place, "ca")
    assert trusted(place) == [new, old] and signs(place, new)
    assert "stage=drop" in run(place, "ca_stage", "accept").stdout
    run_ok(place, "ca_stage", "drop")
    assert trusted(place) == [new] and signs(place, new)
    run_ok(place, "ca_stage", "drop")
    run_ok(place, "ca_over")
    assert trusted(place) == [new] and not (place / "rotation").exists()


def test_the_use_stage_recovers_from_a_kill_between_writing_the_key_and_the_certificate(place):
    """The new CA's key is already installed, but the old CA's certificate still comes first."""
    run_ok(place, "ca_stage", "accept")
    old, new = trusted(place)
    rotation = place / "rotation"
    (rotation / "old.key").write_bytes((place / "ca.key").read_bytes())
    (rotation / "old.pem").write_bytes(old.public_bytes(Encoding.PEM))
    (place / "ca.key").write_bytes((rotation / "new.key").read_bytes())
    assert not signs(place, trusted(place)[0])
    run_ok(place, "ca_stage", "use")
    assert trusted(place) == [new, old] and signs(place, new)

"""Role pki signs on the control machine, backdates, and renews early enough for a monthly run."""

from datetime import UTC, datetime, timedelta

import pytest
import yaml
from cryptography import x509
from plays import run_play
from runs import ROOT


class Pki:
    """The role's tasks, with the host's files under ``place``."""

    def __init__(self, place):
        self.place = place
        for source in (ROOT / "roles/pki").glob("*/*.yml"):
            copy = place / "roles/pki" / source.parent.name / source.name
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(source.read_text().replace("/etc/holdfast", str(place)))

    def run(self, *entries, host=None, **variables):
        variables |= {"pki_ca_file": f"{self.place}/ca.pem", "pki_ca_key_file": f"{self.place}/ca.key", "preflight_passed": True}
        variables |= {"pki_ca_passphrase": "a passphrase for one test", "pki_subject_alternative_names": ["DNS:a1"]}
        variables |= {"pki_certificates": [{"name": "edge", "owner": 0}]}
        tasks = [{"ansible.builtin.import_role": {"name": "pki", "tasks_from": entry}} for entry in entries]
        done = run_play(self.place, {"tasks": tasks}, hosts={"a1": {}}, variables=variables | (host or {}))
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-1000:]
        return done.stdout

    def read(self, name="tls/edge/tls.crt"):
        return x509.load_pem_x509_certificate((self.place / name).read_bytes())

    def is_backdated(self, name="tls/edge/tls.crt"):
        return self.read(name).not_valid_before_utc < datetime.now(UTC) - timedelta(minutes=55)


@pytest.fixture
def pki(tmp_path):
    return Pki(tmp_path)


def test_certificates_are_backdated_and_made_on_the_control_machine(pki):
    pki.run("ca", host={"ansible_connection": "ssh", "ansible_ssh_executable": "/bin/false"})
    pki.run("main")
    assert pki.is_backdated("ca.pem") and pki.is_backdated()


@pytest.mark.long
def test_renewed_certificates_are_backdated_and_short_ones_stay(pki):
    pki.run("ca", "main", pki_certificate_days=45)
    first = pki.read()
    assert "changed=0 " in pki.run("ca", "main", pki_certificate_days=45)
    pki.run("main")
    second = pki.read()
    assert second != first and pki.is_backdated(), "45 days left are too few with the defaults"
    pki.run("renew")
    assert pki.read() != second and pki.is_backdated()


def test_the_default_renewal_threshold_fits_the_lifetime(tmp_path):
    thresholds = {365: 60, 90: 60, "60": 40, 45: 30, 31: 30, 30: 20, 7: 4}
    hosts = {f"days{days}": {"pki_certificate_days": days, "wanted": wanted} for days, wanted in thresholds.items()}
    default = yaml.safe_load((ROOT / "roles/pki/defaults/main.yml").read_text())["pki_renew_before_days"]
    done = run_play(tmp_path, {"vars": {"days": default}, "tasks": [{"ansible.builtin.assert": {"that": "days == wanted"}}]}, hosts=hosts)
    assert done.returncode == 0, done.stdout

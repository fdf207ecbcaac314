"""How a recovery finds backups in distant, large or faulty repositories. Uses the real restic and real servers."""

import json
import sys
import time
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.support.authority import Authority, pem
from tests.support.programs import succeeded
from tests.support.repositories.backup_host import PASSWORD, Host
from tests.support.repositories.history import THREE_DAYS, History
from tests.support.repositories.servers import KINDS, new_key, served
from tests.support.role_modules import load

pytestmark = pytest.mark.root  # the SSH server runs as another user
SURVEY = load("recovery", "recovery_survey")
REPOSITORY = sys.modules[SURVEY.opened.__module__]
every_kind = pytest.mark.parametrize("site", KINDS, indirect=True)


class Site:
    """The repository of host a1, behind a link with adjustable latency and faults."""

    def __init__(self, place: Path, server, link) -> None:
        self.server, self.link, self.store, keys = server, link, place / "store/db_g1", server.authorize(place)
        self.url = server.url_through(link)
        self.host, self.history = Host(place, self.url, keys, server.ca), History(server.repositories / "a1", PASSWORD)
        self.access = keys | {"repository": self.url, "repository_password": PASSWORD}
        self.access |= {"ca": Path(server.ca).read_text()} if server.ca else {"host_keys": server.public}

    def upload(self, count: int = 0) -> list[float]:
        times = self.history.add(self.store, count) if count else []
        self.server.stop()
        self.history.restic("backup", "--tag=db_g1", self.store / "sets", self.store / "files")
        self.server.start()
        return times

    def survey(self, to: float = 0, earlier: dict | None = None, **access: str) -> dict:
        when, nodes = datetime.fromtimestamp(to, UTC).isoformat() if to else "newest", [{"host": "a1", "name": "db_g1"}]
        return SURVEY.survey(self.access | access, nodes, when, not earlier, [earlier] if earlier else [])[0]


@pytest.fixture
def site(request, tmp_path):
    with served(getattr(request, "param", "sftp")) as server, server.proxied() as link:
        yield Site(tmp_path, server, link)


def test_the_newest_backup_is_found_and_wrong_host_and_client_keys_are_told_apart(site, tmp_path):
    newest = site.upload(3)[-1]
    assert site.survey()["chosen"]["moment"] == newest
    assert site.survey(host_keys=new_key(tmp_path / "other"))["kind"] == "UnknownServer"
    assert (
        site.survey(ssh_key=(tmp_path / "other").read_text())["kind"]
        == site.survey(ssh_key="mistyped")["kind"]
        == "AccessDenied"
    )


@pytest.mark.long
@every_kind
def test_three_days_of_backups_are_read_in_time_across_90_ms(site):
    """Once the hosts are deployed, 210 s of the RTO remain for these downloads."""
    newest = site.upload(THREE_DAYS)[-1]
    assert site.host.play("access")[0] == 0
    site.link.set_round_trip(0.09)
    started = time.monotonic()
    found = site.survey()
    assert found["chosen"]["moment"] == newest and site.survey(earlier=found) == found
    surveyed = time.monotonic()
    snapshots = json.loads(succeeded(site.host.restic("--no-lock", "snapshots", "--json")).stdout)
    for part in ("sets", "*"):  # download the backup metadata first and then all files, as role restore does
        target = site.host.place / f"restored-{len(part)}"
        succeeded(
            site.host.restic(
                "--no-lock", "restore", snapshots[-1]["id"], f"--include={site.store}/{part}", f"--target={target}"
            )
        )
    print(f"control machine: {surveyed - started:.0f} s; host: {time.monotonic() - surveyed:.0f} s")
    assert time.monotonic() - started < 180
    assert len(list(target.rglob("*.incr.aof.*"))) == len(snapshots) - 1 == THREE_DAYS


@pytest.mark.long
@every_kind
def test_each_fault_is_classified_correctly(site, monkeypatch):
    site.upload(40)
    assert site.survey(repository_password="another")["kind"] == "WrongPassword"
    assert site.survey(repository=f"{site.url}/other")["kind"] == "Empty"
    monkeypatch.setattr(REPOSITORY, "OPEN_SECONDS", 10)
    for fault, kind in (
        (site.server.identity_replaced, "UnknownServer"),
        (site.server.access_revoked, "AccessDenied"),
        (site.server.changed, "Unreachable"),
    ):
        with fault():
            assert (found := site.survey(repository=site.server.url))["kind"] == kind, found
    monkeypatch.setenv("PATH", "/nowhere")
    assert site.survey()["kind"] == "NotInstalled"


@pytest.mark.long
def test_a_slow_download_finishes_and_an_interrupted_one_reports_unreachable(site, monkeypatch):
    site.upload(80)
    monkeypatch.setattr(REPOSITORY, "STALL_SECONDS", 15)
    for fault in ("close_after_bytes", "stall_after_bytes"):
        with monkeypatch.context() as patch:
            patch.setattr(site.link, fault, 500_000)
            assert (found := site.survey())["kind"] == "Unreachable", found
    monkeypatch.setattr(REPOSITORY, "CONCURRENT_REQUESTS", 1)
    site.link.set_round_trip(0.07)
    assert "problem" not in site.survey()


@pytest.mark.long
def test_a_time_before_a_damaged_pack_can_be_recovered(site):
    times = site.upload(4)
    packs = [pack for pack in site.history.repository.glob("data/*/*") if pack.stat().st_size > 20_000]
    newest = max(packs, key=lambda pack: pack.stat().st_mtime_ns)
    for damage in (
        lambda: newest.write_bytes(newest.read_bytes()[::-1]),
        lambda: newest.write_bytes(b"short"),
        newest.unlink,
    ):
        damage()
        assert (found := site.survey())["kind"] == "Damaged", found
    assert site.survey(to=times[1] - 5)["chosen"]["moment"] == times[1]


@pytest.mark.long
def test_the_survey_finds_a_newer_upload_and_its_certificate_but_the_key_is_not_backed_up(site, monkeypatch):
    site.upload(1)
    before, (certificate, key) = site.survey(), map(pem, Authority("ACME server").issue(["cp.example.net"]))
    (site.host.place / "public.pem").write_text(certificate + key)
    assert site.host.play("access")[0] == 0 and site.host.backup(monkeypatch) == 0
    assert site.survey(earlier=before)["uploaded"] > before["uploaded"]
    assert (before["certificate"], site.survey()["certificate"]) == ("", certificate)
    assert not any(key.encode() in file.read_bytes() for file in site.store.rglob("*") if file.is_file())

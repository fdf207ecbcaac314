"""Role backup against real SFTP and S3 servers: backup, prune, check, restore and authentication."""

import json
import os
import subprocess
from pathlib import Path
from subprocess import PIPE

import pytest

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.repositories.backup_host import Host, load
from tests.support.repositories.servers import KINDS, served

pytestmark = pytest.mark.root  # servers run as users of their own, and files are root's


@pytest.fixture(scope="module", params=KINDS)
def server(request):
    with served(request.param) as started:
        yield started


@pytest.fixture(scope="module")
def host(server, tmp_path_factory):
    """A host whose repository has one backup of db_g1."""
    made = authorized_host(server, tmp_path_factory.mktemp("hosts") / "a1")
    code, output = made.play("access", "repository")
    assert code == 0 and (server.repositories / "a1/config").exists() and made.snapshots() == [], output
    with pytest.MonkeyPatch.context() as patch:
        assert made.backup(patch) == 0
    assert len(made.snapshots()) == 1
    return made


def authorized_host(server, place: Path) -> Host:
    """Create a host with its own credentials for the server."""
    place.mkdir()
    made = Host(place, server.url, server.authorize(place), server.ca)
    (place / "store/db_g1/sets/1.json").write_text('{"a": "set"}\n')
    (place / "store/db_g1/files/base").write_bytes(os.urandom(100_000))
    return made


def tree(place: Path) -> dict[str, bytes]:
    return {str(path.relative_to(place)): path.read_bytes() for path in place.rglob("*") if path.is_file()}


def test_an_uploaded_backup_is_encrypted_and_restores(host, server, tmp_path):
    assert host.restic("restore", "latest", "--tag", "db_g1", "--target", str(tmp_path / "back")).returncode == 0
    store = host.place / "store/db_g1"
    assert tree(Path(f"{tmp_path}/back{store}")) == tree(store) != {}
    assert not any(b'"a": "set"' in held for held in tree(server.repositories).values()), (
        "the repository contains plaintext"
    )
    for arguments in ({}, {"check": True}):
        code, output = host.play("access", "repository", **arguments)
        assert code == 0 and "changed=0" in output, output


def test_system_cas_are_trusted_only_when_enabled(server, host, tmp_path):
    """Simulates a public S3 service: the system's CAs trust the server's certificate, but backup_ca_file has an
    unrelated CA.
    """
    if not server.ca:
        pytest.skip("SFTP has no certificates")
    (tmp_path / "other.pem").write_text(pem(Authority("Holdfast").certificate))
    public = Host(tmp_path, server.url, host.variables["backup_access"], str(tmp_path / "other.pem"))
    public.env["SSL_CERT_FILE"] = server.ca
    assert public.play("access", backup_trusts_system_cas=True)[0] == 0
    assert len(public.snapshots()) == 1
    assert public.play("access")[0] == 0
    with subprocess.Popen(
        [public.programs / "holdfast-restic", public.access, "cat", "config"], env=public.env, stderr=PIPE
    ) as restic:
        refusal = restic.stderr.readline().decode()  # read only the first error, because restic retries for minutes
        restic.kill()
    assert server.identity_error in refusal


def assert_access_fails(host, server, reason: str, monkeypatch, capsys) -> None:
    code, output = host.play("repository", __backup_open_seconds=60 if server.fails_fast else 10)
    assert code != 0 and reason in output, output
    if server.fails_fast:
        assert host.backup(monkeypatch) == 1
        assert reason in capsys.readouterr().out.splitlines()[-1]


@pytest.mark.long
def test_a_server_with_a_changed_identity_is_rejected(host, server, monkeypatch, capsys):
    """The host key or certificate changes. Control: backups work before and after."""
    before = tree(server.repositories)
    with server.identity_replaced():
        assert_access_fails(host, server, server.identity_error, monkeypatch, capsys)
        assert tree(server.repositories) == before
    assert host.backup(monkeypatch) == 0


@pytest.mark.long
def test_a_host_with_revoked_credentials_is_denied_access(host, server, monkeypatch, capsys):
    with server.access_revoked():
        assert_access_fails(host, server, server.refused, monkeypatch, capsys)
    assert host.backup(monkeypatch) == 0


@pytest.fixture(scope="module")
def keeper(host, server, tmp_path_factory):
    """The operations host, with a key of its own."""
    made = authorized_host(server, tmp_path_factory.mktemp("operations") / "ops1")
    code, output = made.play("access", __backup_access_more=[])
    assert code == 0 and not (made.access / "password").exists(), output
    return made


@pytest.fixture
def program(keeper, server, monkeypatch):
    settings = {
        "repository": server.url,
        "directory": "/nowhere",
        "hosts": ["a1", "b1"],
        "keep_days": 3,
        "check_parts": 1,
    }
    return keeper.program("holdfast-backup-keep", monkeypatch, **settings, image="restore:1", drill_max_age_minutes=30)


def lines(capsys) -> list[dict]:
    return [json.loads(line) for line in capsys.readouterr().out.splitlines() if line.startswith("{")]


@pytest.mark.long
def test_the_operations_host_prunes_and_checks_the_repositories(host, program, server, capsys):
    """A host without a repository is ignored by `list`, but is an error for `retain`."""
    paths = [str(host.place / "store/db_g1" / part) for part in ("sets", "files")]
    # retention counts a long gap as two days, so these snapshots count as four and two days old
    for day in ("2026-01-01", "2026-02-01"):
        old = host.restic("backup", "--time", f"{day} 00:00:00", "--host", "a1", "--tag", "db_g1", *paths)
        assert old.returncode == 0, old.stderr
    before = host.snapshots()
    capsys.readouterr()
    assert program.main(["list"]) == 0
    assert [(line["event"], line["host"], line["node"]) for line in lines(capsys)] == [("BACKUP_NEWEST", "a1", "db_g1")]
    os.utime(program.SETTINGS, (0, 0))  # so that b1 does not count as newly added
    assert program.main(["retain"]) == 1
    kept, trouble = lines(capsys)
    assert kept["event"] == "REPOSITORY_KEPT" and kept["host"] == "a1"
    assert trouble["host"] == "b1" and "b1 has no repository at s" in trouble["why"]
    assert host.snapshots() == before[1:], "only the oldest snapshot may be pruned"
    [pack, *_] = [
        path
        for path in (server.repositories / "a1/data").rglob("*")
        if path.is_file() and path.stat().st_size > 100_000
    ]
    original = pack.read_bytes()
    pack.chmod(0o600)
    pack.write_bytes(original[:50_000] + bytes([original[50_000] ^ 1]) + original[50_001:])
    assert program.main(["retain"]) == 1
    assert any(line["host"] == "a1" and line["event"] == "REPOSITORY_TROUBLE" for line in lines(capsys)), (
        "a flipped bit was missed"
    )
    pack.write_bytes(original)


@pytest.mark.long
def test_a_drill_takes_its_backup_from_the_server(host, keeper, program, server, capsys, monkeypatch):
    capsys.readouterr()
    assert program.main(["drill", "a1", "db_g1", "newest"]) == 0
    assert tree(keeper.place / "bin/docker.drilled") == tree(host.place / "store/db_g1")
    assert not (keeper.place / "scratch").exists()
    server.stop()
    monkeypatch.setattr(program, "ANSWER_SEC", 5)  # restic retries S3 until this timeout; SFTP fails immediately
    assert program.main(["drill", "a1", "db_g1", "newest"]) == 1
    assert "connection refused" in lines(capsys)[-1]["why"].lower()
    assert program.main(["list"]) == 0
    assert {line["event"] for line in lines(capsys)} == {"REPOSITORY_TROUBLE"}, (
        "an unreachable server must be reported as an error"
    )
    server.start()


@pytest.mark.long
def test_a_scheduled_drill_records_each_host(program):
    assert program.main(["scheduled-drill"]) == 1
    [record] = [json.loads(path.read_text()) for path in program.RECORDS.glob("*/record.json")]
    assert [one["event"] for one in record["facts"]["restores"]] == ["RESTORE_VERIFIED", "RESTORE_FAILED"]
    assert (record["verdict"], record["failed_hosts"]) == ("failed", ["b1"])


def test_both_jobs_run_restic_through_the_wrapper():
    for name, constant in (("holdfast-backup", "RESTIC"), ("holdfast-backup-keep", "ELSEWHERE")):
        held = getattr(load(name), constant)
        assert (held if isinstance(held, str) else held[0]) == str(ROOT / "roles/backup/files/holdfast-restic")

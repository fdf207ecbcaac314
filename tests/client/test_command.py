"""holdfast-client against the real service and a real Redis."""

import contextlib
import hashlib
import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
from holdfast_client import export_file, transfer

from tests.support.programs import succeeded
from tests.support.redis_tasks import port_of, running_node

MEASURED = str(Path(__file__).parent / "scripts/measured_command.py")


def lines(*records: dict) -> bytes:
    return "".join(json.dumps(record) + "\n" for record in records).encode()


def keys(service, prefix: str, mode: str = "cp") -> list[str]:
    return [entry.key for entry in service.client(mode).list(prefix)]


def test_get_put_and_list(service):
    version = succeeded(service.command("put", "cli/1", stdin=b"\xff\n")).stdout.decode().strip()
    assert service.command("get", "cli/1").stdout == b"\xff\n"
    assert service.command("put", "cli/1", "again", "--if-absent").returncode == 1
    assert service.command("list", "cli/").stdout == b"cli/1\n"
    succeeded(service.command("delete", "cli/1", "--if-version", version))
    assert service.command("get", "cli/1").returncode == 1


def test_an_import_keeps_exported_ttls_and_writes_nothing_from_a_truncated_export(service, tmp_path):
    source = service.client()
    source.put("move/1", b"\xfe", ttl=600)
    source.put("move/2", "text")
    whole = succeeded(service.command("export", "--prefix", "move/")).stdout
    cut = b"".join(whole.splitlines(keepends=True)[:2])
    assert service.command("import", "-", stdin=cut, url="ap").returncode == 2
    assert keys(service, "move/", "ap") == []

    succeeded(service.command("import", "-", "--allow-incomplete", stdin=cut, url="ap"))
    [copy] = service.client("ap").list("move/", values=True)
    assert copy.value == b"\xfe" and copy.expires == pytest.approx(source.get("move/1").expires, abs=5000)


def test_a_failed_export_leaves_the_previous_file(service, tmp_path):
    (file := tmp_path / "keys.jsonl").write_text("yesterday")
    assert service.command("export", file, token="team").returncode == 3
    assert [path.read_text() for path in tmp_path.iterdir()] == ["yesterday"]


def test_the_last_record_wins_and_expired_and_existing_keys_are_left_alone(service):
    records = [{"key": "order/k", "value": str(number)} for number in range(30)]
    succeeded(
        service.command("import", "-", stdin=lines(*records, {"key": "order/old", "value": "v", "expires": 1e12}))
    )
    succeeded(
        service.command(
            "import", "-", "--keep-existing", stdin=lines(records[0], {"key": "order/new", "value": "v", "ttl": 600})
        )
    )
    assert [(entry.key, entry.value) for entry in service.client().list("order/", values=True)] == [
        ("order/k", b"29"),
        ("order/new", b"v"),
    ]


def test_an_import_that_is_refused_names_everything_that_it_wrote(service):
    outside = service.command(
        "import", "-", stdin=lines({"key": "a/0", "value": ""}, {"key": "d/0", "value": ""}), token="team"
    )
    assert outside.returncode == 3 and keys(service, "a/") == []

    names = ["a/1", "a/2", "b/1", *(f"c/{number:02}" for number in range(60))]
    stopped = service.command("import", "-", stdin=lines(*({"key": name, "value": ""} for name in names)), token="team")
    named = re.findall(r"'(\w/\d+)'", stopped.stderr.decode())
    assert stopped.returncode == 3 and named[0] == "b/1"
    assert keys(service, "a/") == names[:2] and keys(service, "c/") == named[1:]


def test_a_redis_import_copies_strings_with_their_ttls_and_reports_skipped_keys(service, tmp_path):
    with running_node(tmp_path) as source:
        source.set("r[1]/plain", b"\0\xff")
        source.set("r[1]/session", "s", ex=600)
        source.set("r1/other prefix", "v")
        source.set("r[1]/large", "v" * (1 << 20) + "v")
        source.set(b"r[1]/\xff", "v")
        source.hset("r[1]/hash", "field", "v")
        done = service.command("import", f"redis://127.0.0.1:{port_of(source)}/0", "--prefix", "r[1]/")
    assert done.returncode == 6 and len(re.findall(rb"'r\[1]/", done.stderr)) == 3
    plain, session = service.client().list("r", values=True)
    assert (plain.value, plain.expires) == (b"\0\xff", None)
    assert session.expires / 1000 == pytest.approx(time.time() + 600, abs=30)


@contextlib.contextmanager
def running(service, *words, **connection):
    """Start the client with default signal handling, so that SIGHUP works even under nohup."""
    command = ["env", "--default-signal", sys.executable, "-m", "holdfast_client", *words]
    with subprocess.Popen(
        command, env=service.environment(**connection), stderr=subprocess.PIPE, text=True, start_new_session=True
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def test_an_interrupted_import_reports_its_writes_despite_repeated_signals(service, lossy, tmp_path):
    (file := tmp_path / "keys").write_bytes(lines(*({"key": f"signal/{number}", "value": ""} for number in range(9))))

    def interrupt(request):
        if request.command == "PUT":
            for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
                process.send_signal(number)

    lossy.hook = interrupt
    with running(service, "import", file, "--workers", "1", url=lossy.url) as process:
        report = process.communicate(timeout=60)[1]
    assert process.returncode == 130 and set(re.findall(r"signal/\d", report)) == set(keys(service, "signal/")) != set()


def test_a_hangup_leaves_no_partial_export(service, lossy, tmp_path):
    lossy.hook = lambda _: process.send_signal(signal.SIGHUP)
    with running(service, "export", tmp_path / "keys", url=lossy.url) as process:
        assert process.wait(60) == 130 and not list(tmp_path.iterdir())


def test_a_rate_limited_import_estimates_its_duration(service, tmp_path):
    (file := tmp_path / "keys").write_bytes(lines(*({"key": f"eta/{number}", "value": ""} for number in range(2000))))
    with running(service, "import", file, token="importer") as process:
        hours = re.findall(r"([\d,.]+) h\b", process.stderr.readline())[-1]
    assert float(hours.replace(",", "")) == pytest.approx(2000 / 20 * 24, rel=0.1)


def test_an_import_bounds_the_bytes_in_flight(service):
    def records():
        for number in range(5):
            assert number - job.progress.count <= 2
            yield export_file.Record(f"large/{number}", bytes(1 << 20), expires=1)

    with transfer.Import(service.client(), 16, False) as job:
        job.run(records())


@pytest.mark.long
@pytest.mark.parametrize(
    ("count", "size"),
    [(600, 60_000), (int(os.environ.get("CLIENT_KEYS", "250000")), 20)],
    ids=["large values", "many keys"],
)
def test_a_round_trip_takes_constant_memory(service, tmp_path, count, size):
    """Holding either data set in memory would take over 35 MB. The allowed growth covers buffers and threads."""

    def peak_mb(*words) -> float:
        started = time.monotonic()
        done = subprocess.run(
            [sys.executable, MEASURED, *words], env=service.environment(), stdout=subprocess.PIPE, check=True
        )
        print(f"{words[0]}: {int(done.stdout) / 1024:.0f} MB, {time.monotonic() - started:.0f} s")
        return int(done.stdout) / 1024

    def digest(path) -> str:
        summed = hashlib.sha256()
        with path.open() as file:
            for record in map(json.loads, file):
                summed.update(f"{record['key']}={record['value']};".encode() if "key" in record else b"")
        return summed.hexdigest()

    prefix, given, back = f"trip{size}/", tmp_path / "given.jsonl", tmp_path / "back.jsonl"
    with given.open("wb") as file:
        file.writelines(
            lines({"key": f"{prefix}{number:07}", "value": str(number).ljust(size, "x")}) for number in range(count)
        )
    idle = peak_mb("export", back, "--prefix", prefix)
    assert peak_mb("import", given) < idle + 20
    assert peak_mb("export", back, "--prefix", prefix) < idle + 20
    assert digest(back) == digest(given)


@pytest.mark.parametrize(("replacement", "code"), [("team\n", 0), ("also revoked", 3), ("", 3), (None, 3)])
def test_the_token_file_is_read_again_after_a_401(command, lossy, tmp_path, replacement, code):
    (file := tmp_path / "token").write_text("revoked")
    lossy.hook = lambda _: file.unlink() if replacement is None else file.write_text(replacement)
    assert command(f"delete a/rotated --token-file token --url {lossy.url}").code == code

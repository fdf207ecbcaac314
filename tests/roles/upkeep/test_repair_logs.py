"""Logs as a power cut leaves them. The proof group `reboots` reads repaired logs with Docker."""

import pytest

from tests.support.role_modules import load_file

BEFORE, AFTER, NEXT = (b'{"log":"%s"}\n' % word for word in (b"before", b"after", b"next"))
NULS = bytes(5000)
CONTAINER, AUDIT = "data/docker/containers/1f/1f-json.log", "var/log/holdfast/audit.jsonl"


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    return path


def repair(root):
    return load_file("roles/upkeep/files/holdfast-repair-logs").main(root / "data/docker", root / "var/log/holdfast")


@pytest.mark.parametrize("name", [CONTAINER, f"{CONTAINER}.1", AUDIT])
@pytest.mark.parametrize(
    "content",
    [
        pytest.param(b"", id="empty"),
        pytest.param(BEFORE + AFTER, id="intact"),
        pytest.param(NULS, id="only NULs"),
        pytest.param(BEFORE + NULS, id="NULs at the end"),
        pytest.param(BEFORE + AFTER[:9], id="a torn line"),
        pytest.param(BEFORE + AFTER[:9] + NULS, id="a torn line and NULs"),
        pytest.param(BEFORE + NEXT[:9] + NULS + AFTER + b"\0", id="an earlier power cut too"),
        pytest.param(BEFORE + NULS + NEXT[9:] + AFTER + NEXT[:3], id="a hole"),
    ],
)
def test_whole_lines_keep_their_offsets_and_the_next_line_is_readable(tmp_path, name, content):
    log = write(tmp_path / name, content)
    assert repair(tmp_path) == 0
    repaired, whole = log.read_bytes(), [line for line in (BEFORE, AFTER) if line in content]
    assert [line for line in (repaired + NEXT).splitlines(keepends=True) if line.strip()] == [*whole, NEXT]
    assert [repaired.index(line) for line in whole] == [content.index(line) for line in whole]
    assert name == AUDIT or len(repaired) == len(content)


def test_an_unreadable_or_compressed_log_does_not_stop_the_repair(tmp_path):
    compressed, audit = write(tmp_path / f"{CONTAINER}.2.gz", NULS), write(tmp_path / AUDIT, BEFORE + NULS)
    (tmp_path / CONTAINER).symlink_to("missing")
    assert repair(tmp_path) == 1
    assert (compressed.read_bytes(), audit.read_bytes()) == (NULS, BEFORE)

"""Parsing of Redis's append-only files."""

import io

import pytest

from holdfast.backup import aof_files
from holdfast.backup.aof_files import Manifest, parse_manifest, scan
from holdfast.backup.errors import Damaged


def command(*words: bytes | str) -> bytes:
    raw = [w if isinstance(w, bytes) else w.encode() for w in words]
    return b"*%d\r\n" % len(raw) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in raw)


def walk(data: bytes, start: int = 0):
    return scan(io.BytesIO(data), start, len(data))


FORGED = b"x\r\n#TS:1\r\n*1\r\n$5\r\nMULTI\r\n"  # a value that looks like AOF syntax
FILE = b"#TS:100\r\n" + command("SELECT", "0") + command("SET", "a", FORGED) + b"#TS:101\r\n" + command("SET", "b", "2")


def test_scan_finds_timestamps_and_does_not_parse_values_as_commands():
    found = walk(FILE)
    assert (found.end, found.commands, found.unmarked) == (len(FILE), 3, False)
    assert found.marks == ((100, 0), (101, FILE.index(b"#TS:101")))


@pytest.mark.parametrize("block", [128, 131, 200, 1 << 20])
def test_a_truncated_file_is_scanned_up_to_its_last_complete_command(block, monkeypatch):
    monkeypatch.setattr(aof_files, "BLOCK", block)
    ends = [0, 9, 9 + len(command("SELECT", "0"))]
    ends += [ends[-1] + len(command("SET", "a", FORGED))]
    ends += [ends[-1] + 9, len(FILE)]
    for size in range(len(FILE) + 1):
        assert walk(FILE[:size]).end == max(e for e in ends if e <= size)


def test_a_transaction_is_never_split_and_a_timestamp_inside_it_points_to_its_start():
    head, inside = command("SET", "a", "1"), command("MULTI") + command("SET", "b", "1")
    data = head + inside + b"#TS:7\r\n" + command("SET", "c", "1") + command("EXEC")
    for size in range(len(head), len(data)):
        assert walk(data[:size]).end == len(head)
        assert walk(data[:size]).marks == ()
    assert walk(data).end == len(data)
    assert walk(data).marks == ((7, len(head)),)


LONG = command("HSET", "cp:key", "v", b"v" * 90)
TAIL = b"#TS:8\r\n" + command("SET", "c", "1")


@pytest.mark.parametrize("block", [16, 17, 23, 64, 128, 200, 1 << 20])
def test_exec_is_recognized_across_a_block_boundary(block, monkeypatch):
    """If EXEC were missed, the commands after it would count as part of the transaction."""
    monkeypatch.setattr(aof_files, "BLOCK", block)
    whole = command("MULTI") + command("HSET", "cp:a", "t", "1") + command("HSET", "cp:a", "v", "2") + command("EXEC")
    for before in range(max(block, 130) if block < 1000 else 1):
        head = command("SET", "f", b"y" * before)
        data = head + whole + LONG + whole
        found = walk(data + TAIL)
        assert found.end == len(data + TAIL), before
        assert found.marks == ((8, len(data)),), before
        for size in range(len(head), len(head + whole), 5):
            assert walk(data[:size]).end == len(head), (before, size)


def test_a_scan_resumes_from_the_end_of_the_previous_one():
    first = walk(FILE[:-5])
    second = walk(FILE, first.end)
    assert second.end == len(FILE)
    assert (second.commands, second.unmarked) == (1, True)  # the first scan consumed this command's timestamp


def test_a_value_larger_than_a_block_is_not_read(monkeypatch):
    monkeypatch.setattr(aof_files, "BLOCK", 256)
    data = command("SET", "a", b"v" * 100_000) + command("SET", "b", "1")

    class Counting(io.BytesIO):
        total = 0

        def read(self, size=-1):
            block = super().read(size)
            self.total += len(block)
            return block

    file = Counting(data)
    assert scan(file, 0, len(data)).end == len(data)
    assert file.total < 2_000


@pytest.mark.parametrize(
    "data",
    [
        b"\0" * 300,
        b"*1\r\n$x\r\n",
        b"*0\r\n",
        b"*x\r\n",
        b"#TS:x\r\n",
        command("SET", "a", "1")[:-2] + b"xx" + command("PING"),
        b"*2\r\n*1\r\n$1\r\na\r\n",
    ],
)
def test_an_invalid_command_raises_damaged(data):
    with pytest.raises(Damaged):
        walk(data)


def test_a_manifest_is_parsed_and_round_trips():
    text = (
        "file a.2.base.rdb seq 2 type b\nfile a.1.incr.aof seq 1 type h\nfile a.2.incr.aof seq 2 type i startoffset 5\n"
    )
    assert parse_manifest(text) == Manifest("a.2.base.rdb", ("a.2.incr.aof",), ("a.1.incr.aof",))
    assert parse_manifest("# comment\nfile x seq 1 type i\n") == Manifest(None, ("x",))
    assert parse_manifest(aof_files.manifest_text("b.rdb", ["i1", "i2"])) == Manifest("b.rdb", ("i1", "i2"))


@pytest.mark.parametrize(
    "line",
    ["file ../x seq 1 type i", "file x seq 1", "file x seq 1 type z", "file x seq", "seq 1", "file .x seq 1 type i"],
)
def test_an_invalid_manifest_line_raises_damaged(line):
    with pytest.raises(Damaged):
        parse_manifest(line + "\n")


HEAD = b"REDIS0010\xfa\x09redis-ver\x067.0.15\xfa\x0aredis-bits\xc0\x40\xfa\x05ctime\xc2"


@pytest.mark.parametrize(
    ("head", "made"),
    [
        (HEAD + (1795878109).to_bytes(4, "little") + b"\xfa\x08used-mem", 1795878109),
        (HEAD[:-1] + b"\x0a3000000000" + b"\xfa\x08used-mem", 3000000000),
        (b"#TS:77\r\n*1\r\n", 77),
        (HEAD[:20], None),
        (b"*1\r\n", None),
        (b"", None),
    ],
)
def test_the_creation_time_of_a_base_file_is_read_from_its_header(head, made):
    assert aof_files.base_created_at(head) == made

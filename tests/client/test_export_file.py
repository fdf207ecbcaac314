"""An export reads the same however it was saved, and no truncation goes unnoticed."""

import gzip
import io
import json

import pytest
from holdfast_client import Entry, export_file

ENTRIES = [
    Entry("é/1", "a\r\n\u2028😀".encode(), "1"),
    Entry("k]", b"\xff\0", "2", 1_800_000_000_000),
    Entry("z", b"", "3"),
]


def exported() -> str:
    export_file.write(ENTRIES, "", file := io.BytesIO())
    return file.getvalue().decode("ascii")


def read(data: bytes):
    return [(record.key, record.value, record.expires) for record in export_file.read(io.BytesIO(data))]


TEXT = exported()
OBJECTS = [json.loads(line) for line in TEXT.splitlines()]
SAVED = {
    "as written": TEXT.encode(),
    "Notepad": TEXT.replace("\n", "\r\n").rstrip().encode("utf-8-sig"),
    "PowerShell": TEXT.replace("\n", "\r\n").encode("utf-16"),
    "blank lines": TEXT.replace("\n", " \n\n").encode(),
    "gzip": gzip.compress(TEXT.encode()),
    "jq": "\n".join(json.dumps(each, indent=2, ensure_ascii=False) for each in OBJECTS).encode(),
    "jq --slurp": json.dumps(OBJECTS).encode(),
}


@pytest.mark.parametrize("data", SAVED.values(), ids=SAVED)
def test_an_export_in_any_format_is_read_completely_or_refused_if_truncated(data, monkeypatch):
    monkeypatch.setattr(export_file, "CHUNK", 7)
    wanted = [(entry.key, entry.value, entry.expires) for entry in ENTRIES]
    assert read(data) == wanted
    refused = 0
    for size in range(len(data)):
        try:
            assert read(data[:size]) == wanted, "a truncated export may be accepted only if just whitespace was cut"
        except export_file.BadFile:
            refused += 1
    assert refused >= len(data) - 4


def test_the_values_of_a_consul_export_are_decoded():
    records = [{"key": "db/", "flags": 0, "value": ""}, {"key": "db/port", "flags": 0, "value": "NTQzMg=="}]
    assert read(json.dumps(records, indent="\t").encode()) == [("db/", b"", None), ("db/port", b"5432", None)]


def test_a_missing_line_is_noticed_and_concatenated_exports_are_not_refused():
    lines = TEXT.splitlines(keepends=True)
    with pytest.raises(export_file.Incomplete):
        read("".join(lines[:2] + lines[3:]).encode())
    assert len(read(TEXT.encode("utf-8-sig") * 2)) == 6


@pytest.mark.parametrize(
    "line",
    [
        b'{"key": "k", "value": 1}',
        b'{"key": "k"}',
        b'{"key": "", "value": "v"}',
        b'{"key": "a\\nb", "value": "v"}',
        b'{"key": "k", "value": "caf\xe9"}',
        b'{"key": "k", "value_base64": "!"}',
        b'{"key": "k", "value": "v", "TTL": 5}',
        b'{"key": "k", "value": "v", "ttl": NaN}',
        b'{"key": "k", "value": "v", "expires": 1800000000}',
        b"{'key': 'k'}",
        b"key,value",
        json.dumps({export_file.HEADER: 2}).encode(),
        json.dumps({export_file.TRAILER: True, "keys": "all"}).encode(),
        b'{"key": "a", "value": "1", "key": "b", "value": "2"}',
        b'{"key": "k", "flags": 42, "value": "MTI="}',
        b'{"key": "k", "flags": 0, "value": "plain"}',
    ],
)
def test_an_invalid_record_is_named_by_its_line(line):
    good = b'{"key": "k", "value": "v"}\n'
    with pytest.raises(export_file.BadFile, match=r"^line 2:"):
        read(good + line + b"\n" + good)

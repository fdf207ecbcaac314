"""The startup check: a name server that missed a DNS switch must not start with the old region.

Its peer is a minimal fake.
"""

import json
import socket
import struct
import subprocess
import sys
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.support.role_modules import load_file

FILE = str(Path(__file__).parents[3] / "roles/dns_failover/files/dns-failover-gate")
MODULE = load_file(FILE)

#: Not 127.0.0.1, where other tests probe ports that they assume to be closed. A stray connection would end the peer.
LOOPBACK = "127.0.53.1"


class Peer:
    """A peer that answers the TXT query for epoch.kv.example with ``text``.

    ``kind`` is the record type, ``code`` the RCODE.
    """

    def __init__(self) -> None:
        self.text, self.kind, self.code, self.queries = "east 1", 16, 0, 0
        self._listening = socket.create_server((LOOPBACK, 0))
        self.port = self._listening.getsockname()[1]
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            try:
                link, _ = self._listening.accept()
            except OSError:
                return
            with link:
                question = link.recv(int.from_bytes(link.recv(2, socket.MSG_WAITALL)), socket.MSG_WAITALL)
                assert question[12:].startswith(b"\x05epoch\x02kv\x07example\0")
                self.queries += 1
                link.sendall(self.answer(question))

    def answer(self, question: bytes) -> bytes:
        data = bytes([len(self.text)]) + self.text.encode()
        record = b"\xc0\x0c" + struct.pack(">2HIH", self.kind, 1, 3, len(data)) + data
        packet = question[:2] + struct.pack(">5H", 0x8400 | self.code, 1, 1, 0, 0) + question[12:] + record
        return struct.pack(">H", len(packet)) + packet

    def close(self) -> None:
        if self._listening.fileno() >= 0:
            self._listening.shutdown(socket.SHUT_RDWR)
        self._listening.close()


@pytest.fixture
def peer(tmp_path, monkeypatch):
    made = Peer()
    state = tmp_path / "state.json"
    state.write_text('{"region": "east", "epoch": 3}')
    monkeypatch.setattr(MODULE, "STATE", state)
    monkeypatch.setattr(MODULE, "PORT", made.port)
    monkeypatch.setattr(MODULE, "PATIENCE_SEC", 10)
    slept: list[float] = []
    monkeypatch.setattr(MODULE, "time", SimpleNamespace(sleep=slept.append, monotonic=lambda: sum(slept)))
    yield made
    made.close()


def may_start(*others: str) -> bool:
    return MODULE.main("kv.example", *others) == 0


@pytest.mark.parametrize(("text", "starts"), [("west 4", False), ("west 3", True), ("east 3", True), ("east 2", True)])
def test_only_a_peer_with_a_higher_epoch_blocks_startup(peer, text, starts, capsys):
    peer.text = text
    assert may_start(LOOPBACK) is starts
    assert peer.queries == (1 if starts else MODULE.LOOKS)
    if not starts:
        assert "epoch 4, and this server holds region east, epoch 3. Run playbooks/names.yml" in capsys.readouterr().out


def test_an_unreachable_peer_does_not_block_startup(peer, monkeypatch):
    monkeypatch.setattr(MODULE, "LOOKS", 1)
    peer.text = "west 4"
    assert not may_start("127.0.0.2", LOOPBACK), "one reachable peer with a newer epoch must block startup"
    peer.close()
    assert may_start(LOOPBACK)
    assert may_start()


def test_a_peer_that_hangs_does_not_block_startup(peer, monkeypatch):
    monkeypatch.setattr(MODULE, "PATIENCE_SEC", 0.3)
    with socket.create_server((LOOPBACK, 0)) as silent:
        monkeypatch.setattr(MODULE, "PORT", silent.getsockname()[1])
        assert may_start(LOOPBACK)


@pytest.mark.parametrize(
    ("field", "value"),
    [("text", "rubbish"), ("text", "west four"), ("kind", 1), ("code", 5), ("answer", lambda _: b"")],
)
def test_an_invalid_answer_does_not_block_startup(peer, monkeypatch, field, value):
    monkeypatch.setattr(MODULE, "PATIENCE_SEC", 0.3)
    peer.text = "west 4"
    setattr(peer, field, value)
    assert may_start(LOOPBACK)


@pytest.mark.parametrize("state", [None, "{", "[]", '{"region": "east"}'])
def test_a_missing_or_corrupt_state_file_does_not_block_startup(peer, state):
    peer.text = "west 4"
    MODULE.STATE.unlink() if state is None else MODULE.STATE.write_text(state)
    assert may_start(LOOPBACK)


def test_startup_proceeds_once_the_server_has_caught_up(peer, monkeypatch):
    peer.text = "west 4"
    advance_clock = MODULE.time.sleep

    def catch_up(seconds):
        advance_clock(seconds)
        MODULE.STATE.write_text(json.dumps({"region": "west", "epoch": 4}))

    monkeypatch.setattr(MODULE.time, "sleep", catch_up)
    assert may_start(LOOPBACK)
    assert peer.queries == 2


def test_the_script_succeeds_without_peers(tmp_path):
    """Runs as a separate process, as in the systemd unit."""
    assert subprocess.run([sys.executable, "-I", FILE, "kv.example"], cwd=tmp_path).returncode == 0

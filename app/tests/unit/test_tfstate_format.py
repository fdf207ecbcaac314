"""The storage format of Terraform state, its validation, and the compare-and-set that protects its lock."""

import io
import json
import lzma
from unittest import mock

import pytest

from holdfast.cp.service import CpAnswer
from holdfast.errors import BadValue, Conflict, PreconditionFailed
from holdfast.server.request import Request
from holdfast.server.routes import TFSTATE
from holdfast.server.tfstate import StateRequest
from holdfast.tfstate.compression import CHUNK_BYTES, Limits, compress, decompress
from holdfast.tfstate.record import Record

LIMITS = Limits(1 << 20)
STATE = json.dumps({"serial": 7, "lineage": "x", "a": {"}": '\\"}{\\', "b": [{}, '\\\\"', "\n{"]}}).encode()


def test_the_stored_form_stays_readable():
    header = b'\xffholdfast-tfstate 1\n{"size": 2, "lock": {"ID": "a"}, "serial": 3}\n'
    record = Record.decode(header + lzma.compress(b"{}", preset=1))
    assert (b"".join(decompress(record)), record.lock, record.serial) == (b"{}", {"ID": "a"}, 3)


@pytest.mark.parametrize("step", [1, 2, 3, 100])
def test_a_truncated_state_is_rejected_for_any_chunk_size(step):
    def compressed(body):
        return compress((body[at : at + step] for at in range(0, len(body), step)), len(body), LIMITS)

    assert (b"".join(decompress(compressed(STATE))), compressed(STATE).serial) == (STATE, 7)
    for end in range(len(STATE)):
        with pytest.raises(BadValue):
            compressed(STATE[:end])


def test_decompression_is_bounded_and_notices_damage():
    size = 16 * CHUNK_BYTES
    whole = lzma.compress(bytes(size), preset=1)
    assert sum(map(len, decompress(Record(whole, size)))) == size
    for record in (Record(whole, 10), Record(whole, size + 1), Record(whole[:-1], size), Record(b"x" * 50, 1)):
        sizes = []
        with pytest.raises(BadValue):
            sizes.extend(map(len, decompress(record)))
        assert sum(sizes) <= record.size + CHUNK_BYTES


def test_a_holder_that_loses_its_lock_between_the_check_and_the_write_saves_nothing():
    def write(_key, _value, _ttl, condition, _admit):
        assert not condition.holds("successor")
        raise PreconditionFailed("")

    reads = [CpAnswer(name, (), Record(lock={"ID": name}).encode()) for name in ("holder", "successor")]
    cp = mock.Mock(read=mock.Mock(side_effect=reads), write=write)
    body = io.BytesIO(STATE).read
    request = Request(TFSTATE, "POST", "write", ["k"], "", {}.get, len(STATE), body, "?ID=holder", None)
    state = StateRequest(request, "k", cp, LIMITS, lambda _size: None, lambda _size: True, lambda _key: None)
    with pytest.raises(Conflict):
        state.commit("k", state.receive()[1])
    assert cp.read.call_count == 2

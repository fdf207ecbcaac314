"""A body ends at its Content-Length, however it arrives and is read, and the next request stays intact."""

from __future__ import annotations

import pytest
from gunicorn.http.unreader import IterUnreader

from holdfast.server.bodies import SizedBody, discard


@pytest.mark.parametrize("packets", [[b"0123456789next"], [b"01", b"2345", b"6789next"], [b"0123456789", b"next"]])
@pytest.mark.parametrize("size", [0, 3, 10, 11])
def test_reading_and_discarding_stop_at_the_next_request(packets: list[bytes], size: int) -> None:
    source = IterUnreader(packets)
    body = SizedBody(source, 10)
    assert body.read(size) == b"0123456789"[:size]
    assert discard(body, 100)
    assert source.read() == b"next"

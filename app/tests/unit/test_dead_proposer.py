"""A promise that nobody closes, on links of any speed. The real service runs on simulated nodes and time."""

from types import SimpleNamespace

import pytest
from events import Events
from nodes import SimNode

from holdfast.cp import service
from holdfast.cp.contract import Ask, Condition, NotDone, Register
from holdfast.nodes.guard import MEMBER, Guard, GuardBook
from holdfast.versions import Tag

NAMES = ("a", "b", "c")
REQUESTS = {
    "read": lambda cp: cp.read("key").value == b"old",
    "conditional write": lambda cp: cp.write("key", b"new", condition=Condition(True)).version,
    "conditional delete": lambda cp: cp.delete("key", Condition(True)).version,
    "listing": lambda cp: [item.key for item in cp.list("", "", 1, False).items] == ["key"],
}


@pytest.mark.parametrize("request_name", REQUESTS)
@pytest.mark.parametrize("round_trip", [0.001, 0.03, 0.1, 0.15, 0.2, 0.24])
def test_the_next_request_closes_it_within_the_default_timeout(request_name, round_trip, monkeypatch):
    clock, book = Events(0), GuardBook("east", NAMES)
    clock.now = 1.0
    nodes = {n: SimNode(n, Guard(MEMBER, "east", n, 1, 1, ""), clock, frozenset()) for n in NAMES}
    for name, node in nodes.items():
        book.learn(name, node.guard)
        node.registers["key"] = Register(str(Tag(1, 1, "0" * 28)), "v", b"old")
        node.promises["key"] = str(Tag(1, 2**50, "0" * 28))  # from a fast clock, so it never looks old

    def sleep(seconds):
        clock.now += seconds

    def send(name, key, request, deadline, done):
        sleep(round_trip if name == NAMES[0] else 0)
        late = clock.now > deadline
        done(NotDone("timeout", False) if late else nodes[name].execute(Ask(nodes[name].guard, key, request), ""))

    monkeypatch.setattr(service, "time", SimpleNamespace(monotonic=lambda: clock.now, sleep=sleep, time_ns=lambda: 0))
    monkeypatch.setattr(service, "random", SimpleNamespace(random=lambda: 0.999))
    monkeypatch.setattr(service, "RedisRegisters", lambda *_: SimpleNamespace(send=send))
    pool = SimpleNamespace(guards=book, full=(), answering=lambda _name: True, short_of_memory=list)
    assert REQUESTS[request_name](service.CpService(pool, timeout_sec=1.0))

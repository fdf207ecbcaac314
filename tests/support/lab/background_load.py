"""The applications that write throughout the release journey, and the log of their acknowledged writes."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

from tests.support.lab.access import PORTS
from tests.support.lab.applications import Application, holdfast_client, running
from tests.support.lab.clients import kv_client
from tests.support.lab.journey import Operator, recall, remember
from tests.support.waiting import last_answer, wait_on_lab


@contextmanager
def writing(user: Operator) -> Iterator[list[Application]]:
    """Write new keys in both modes, with the Python client and through DNS. They are served when the block ends."""
    with running(user, [holdfast_client]) as applications:
        yield applications
        ended = time.time()
        wait_on_lab("the applications are served", lambda: all(one.acknowledged(ended) for one in applications))
    written = {(one.mode, write.key) for one in applications for write in one.acknowledged(0)}
    remember("acknowledged", recall("acknowledged") | written)


def stored_keys(user: Operator, edge: dict[str, str]) -> set[tuple[str, str]]:
    return {(mode, entry.key) for mode in PORTS for entry in kv_client(user, edge[mode]).list("application-")}


def assert_no_write_lost(user: Operator) -> None:
    """Every zone has every write that was acknowledged in an earlier test."""
    acknowledged = recall("acknowledged")
    assert acknowledged
    for edge in user.edges:
        # AP writes may still be replicating.
        missing = last_answer(60, lambda edge=edge: acknowledged - stored_keys(user, edge), lambda keys: not keys, 1)
        assert not missing, f"zone {edge['zone']} lacks {len(missing)} writes, such as {min(missing)}"
    print(f"all {len(acknowledged)} acknowledged writes are stored")

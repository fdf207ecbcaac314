import queue

import gevent
import pytest

from holdfast.server.mailbox import Mailbox


@pytest.mark.parametrize("early", [True, False])
def test_the_first_item_wakes_the_waiter(early):
    mailbox = Mailbox()
    senders = [gevent.spawn(mailbox.put, item) for item in (None, "second")]
    if early:
        gevent.joinall(senders)
    with gevent.Timeout(10):
        assert mailbox.get(timeout=60) is None


def test_an_item_after_the_timeout_does_not_wake_the_next_request():
    first, second = Mailbox(), Mailbox()
    with pytest.raises(queue.Empty):
        first.get(timeout=0.001)
    first.put("late")
    gevent.spawn(second.put, "own")
    assert second.get(timeout=10) == "own"

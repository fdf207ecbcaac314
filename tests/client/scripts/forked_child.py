"""Forks while holding a lock. Arguments: the lock's key, and the function that says what the child does."""

import os
import sys

import holdfast_client


def leaves_the_block(lock):
    with lock:
        if not os.fork():
            sys.exit()
        assert os.wait()[1] == 0
        lock.renew()


def takes_its_own_turn(lock):
    with lock:
        token = lock.token
        if not os.fork():
            with lock:
                assert lock.token > token
            sys.exit()
    assert os.wait()[1] == 0


def takes_over_explicitly(lock):
    lock.acquire()
    if not os.fork():
        lock.renew()
        lock.release()
        sys.exit()
    assert os.wait()[1] == 0


key, case = sys.argv[1:]
client = holdfast_client.Client(os.environ["HOLDFAST_URL"], os.environ["HOLDFAST_TOKEN"])
globals()[case](client.lock(key, ttl=60, wait=30))

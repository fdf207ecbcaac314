"""Checks a lock's contract under one way of sharing it. Arguments: the lock's key, the check, and the way."""

import sys

if "gevent" in sys.argv[3]:
    from gevent import monkey

    monkey.patch_all()

import asyncio
import itertools
import multiprocessing
import os
import queue
import threading
from concurrent.futures import Future, ThreadPoolExecutor

import gevent
from holdfast_client import Client, LockLost

key, check, way = sys.argv[1:]
client = Client(os.environ["HOLDFAST_URL"], os.environ["HOLDFAST_TOKEN"])


def is_lost(call, *arguments):
    try:
        call(*arguments)
    except LockLost:
        return True
    return False


def new_worker():
    """Return a function that makes a call in one thread, always the same one, or else in a new greenlet."""

    def serve():
        for future, call in iter(tasks.get, None):
            try:
                future.set_result(call())
            except Exception as error:  # noqa: BLE001 - the caller gets it
                future.set_exception(error)

    def enqueue(call):
        tasks.put((future := Future(), call))
        return future.result()

    pool, loop, tasks = ThreadPoolExecutor(1), asyncio.new_event_loop(), queue.Queue()
    loop.set_default_executor(ThreadPoolExecutor(1))
    threading.Thread(target=serve, daemon=True).start()
    return {
        "one thread": lambda call: call(),
        "pool": lambda call: pool.submit(call).result(),
        "own pool": enqueue,
        "asyncio": lambda call: loop.run_until_complete(asyncio.to_thread(call)),
        "gevent": lambda call: gevent.spawn(call).get(),
        "gevent pool": lambda call: pool.submit(call).result(),
    }[way]


def recovers():
    """One holder loses its lease and acquires another, whichever workers make its calls."""
    first, second, third = workers = [new_worker() for _ in range(3)]
    lock = client.lock(key, ttl=60, wait=0)
    forms = [(lock.acquire, lock.release), (lock.__enter__, lambda: lock.__exit__(None))]
    for (start, end), finder, taker, ender in itertools.product(forms, (first, second), workers, (first, third)):
        first(start)
        client.delete(key)
        assert finder(lambda: is_lost(lock.renew))
        token = taker(lock.acquire)
        first(lock.renew)
        assert {worker(lambda: lock.remaining and lock.token) for worker in workers} == {token}
        ender(end)
        assert client.get(key) is None


def take_turns():
    """Competitors increment a counter under one lock object. Each first loses a lease, and must not touch another's."""
    lock, counter = client.lock(key, ttl=60, wait=60), f"{key}/counter"

    def compete(_=None):
        lost = lock.acquire()
        client.delete(key)
        assert is_lost(lock.renew)
        assert lock.token == lost
        assert is_lost(lock.release)
        with lock:
            before = client.get(counter).value.decode()
            lock.renew()
            client.put(counter, f"{before} {lock.token}")

    async def in_tasks():
        await asyncio.gather(*(asyncio.to_thread(compete) for _ in range(4)))

    client.put(counter, "")
    if way == "asyncio":
        asyncio.run(in_tasks())
    elif way == "pool":
        list(ThreadPoolExecutor(2).map(compete, range(4)))
    elif way == "gevent":
        gevent.joinall([gevent.spawn(compete) for _ in range(4)])
    else:
        kind = {"threads": threading.Thread, "fork": multiprocessing.get_context("fork").Process}[way]
        competitors = [kind(target=compete) for _ in range(4)]
        for competitor in competitors:
            competitor.start()
        for competitor in competitors:
            competitor.join()
    tokens = client.get(counter).value.split()
    assert len(tokens) == 4 and tokens == sorted(set(tokens))


globals()[check]()

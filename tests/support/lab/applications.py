"""Simulated applications. Each reuses one HTTP client, connects only through the DNS name, and writes in a loop."""

import functools
import itertools
import socket
import threading
import time
import uuid
from contextlib import contextmanager
from typing import NamedTuple
from unittest import mock

import httpx
from holdfast.probe.resolver import NameServer, Resolver
from holdfast_client import HoldfastError

from tests.support.lab.access import PORTS
from tests.support.lab.clients import kv_client

DOMAIN = "holdfast.test"
#: The request timeout, equal to httpx's default. The requests library has no default, and would wait forever for a host
#: without power.
TIMEOUT_SECONDS = 5
PAUSE_SECONDS = 0.2


def holdfast_client(lab, url):
    return functools.partial(kv_client(lab, url).put, value="v")


def requests_session(lab, url):
    session = lab.client()
    return lambda key: session.put(f"{url}/v1/kv/{key}", data="v", timeout=TIMEOUT_SECONDS).raise_for_status()


def httpx_http2(lab, url):
    headers = {"Authorization": f"Bearer {lab.token('write')}"}
    client = httpx.Client(http1=False, http2=True, verify=lab.tls_context(), headers=headers, trust_env=False)
    return lambda key: client.put(f"{url}/v1/kv/{key}", content="v").raise_for_status()


class Write(NamedTuple):
    key: str
    ended: float
    error: Exception | None


class Application(threading.Thread):
    def __init__(self, lab, library, mode: str) -> None:
        super().__init__(name=f"{library.__name__}/{mode}", daemon=True)
        self.library, self.mode, self.prefix = library, mode, f"application-{uuid.uuid4()}/"
        self.put = library(lab, f"https://{mode}.{DOMAIN}:{PORTS[mode]}")
        self.writes: list[Write] = []
        self.stopping = threading.Event()

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            key, error = f"{self.prefix}{len(self.writes)}", None
            try:
                self.put(key)
            except (OSError, httpx.HTTPError, HoldfastError) as failure:
                error = failure
            self.writes.append(Write(key, time.time(), error))

    def acknowledged(self, since: float) -> list[Write]:
        return [write for write in self.writes if write.ended > since and not write.error]

    def errors(self, since: float) -> list[Exception]:
        return [write.error for write in self.writes if write.ended > since and write.error]

    def error_log(self, since: float) -> str:
        """One line for each error, with its time in UTC, to compare with the phases in a run's record."""
        return "\n".join(
            f"{time.strftime('%T', time.gmtime(write.ended))} {self.name} {write.error!r}"
            for write in self.writes
            if write.ended > since and write.error
        )

    def downtime(self, since: float) -> float:
        """The longest time without an acknowledged write."""
        times = [since, *(write.ended for write in self.acknowledged(since)), time.time()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def missing(self, lab, address: str, since: float) -> list[Write]:
        """Return acknowledged writes that are missing at `address`.

        Skip the last two seconds, as AP writes may still be replicating.
        """
        settled = [write for write in self.acknowledged(since) if write.ended < time.time() - 2]
        stored = {entry.key for entry in kv_client(lab, f"https://{address}:{PORTS[self.mode]}").list(self.prefix)}
        return [write for write in settled if write.key not in stored]


@contextmanager
def lab_dns(lab):
    """Patch getaddrinfo to resolve the lab's domain through the lab's name servers.

    Each thread caches answers for their full TTL.
    """
    servers, real = tuple(NameServer.parse(lab.hosts[name]["address"]) for name in lab.watchers), socket.getaddrinfo
    resolver = functools.cache(lambda thread: Resolver(servers))

    def getaddrinfo(host, port, *arguments, **options):
        addresses = resolver(threading.current_thread())(host, port) if str(host).endswith(DOMAIN) else [host]
        return [found for address in addresses for found in real(address, port, *arguments, **options)]

    with mock.patch("socket.getaddrinfo", getaddrinfo):
        yield


@contextmanager
def running(lab, libraries=(holdfast_client, requests_session, httpx_http2)):
    """Run one application for each HTTP library and mode during the block."""
    applications = [Application(lab, library, mode) for library in libraries for mode in PORTS]
    with lab_dns(lab):
        for application in applications:
            application.start()
        try:
            yield applications
        finally:
            for application in applications:
                application.stopping.set()
            for application in applications:
                application.join()

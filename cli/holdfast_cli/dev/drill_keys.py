"""Bulk-loads CP keys for drills, by running the service's own Lua script directly on every node with the same values
and version tags.
"""

import contextlib
import math
import os
import secrets
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import IO

from holdfast.nodes import scripts
from holdfast.nodes.guard import MEMBER, Guard
from holdfast.versions import Tag
from holdfast_ops.errors import Problem

from .. import smoke_test
from ..lab import edges, hosts
from ..progress import Step

#: Holds the number of keys loaded. It is written last, through the API.
COUNT_KEY = "__drill:keys"
FIELDS = "state region node region_epoch membership_epoch incarnation"
#: Keys per script call. A call blocks the node for a few milliseconds.
BATCH = 200
FILL_SECONDS = 1800


def key(number: int) -> str:
    return f"__drill:key:{number:08d}"


def value(number: int) -> str:
    """The value of key `number`.

    It is short enough for Redis's compact encoding, so that a million keys fit into the lab's nodes.
    """
    return f"the value of the key with the number {number:08d}"


def tag(number: int, epoch: int, writer: str, clock_ms: int) -> str:
    """The key's version tag, identical on every node. `writer` is 16 hex digits that identify this run."""
    return str(Tag(epoch, clock_ms, f"{writer}{number:012x}"))


def command(*parts: str) -> bytes:
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(data), data) for data in map(str.encode, parts))


def stores(count: int, guard: Guard, writer: str, clock_ms: int) -> Iterator[bytes]:
    """Input for `redis-cli --pipe`: the store phase of a CP write for each key, conditional on the node's guard."""
    sha = scripts.CP_STORE.sha.decode()
    for first in range(0, count, BATCH):
        keys, arguments = [scripts.GUARD, scripts.CP_STATE], [*guard.expectation()]
        for number in range(first, min(count, first + BATCH)):
            keys.append(scripts.cp_key(key(number)))
            arguments += [tag(number, guard.region_epoch, writer, clock_ms), "v", value(number), ""]
        yield command("EVALSHA", sha, str(len(keys)), *keys, *arguments)


class Node:
    """A Redis node, accessed with the redis-cli in its container.

    `prefix` is the command prefix that enters the container.
    """

    def __init__(self, name: str, prefix: list[str]) -> None:
        self.name, self._cli = name, [*prefix, "redis-cli"]

    def ask(self, *arguments: str, stdin: bytes | None = None) -> str:
        done = subprocess.run([*self._cli, *arguments], input=stdin, capture_output=True, timeout=60)
        if done.returncode != 0:
            raise Problem(
                f"redis-cli failed on {self.name}",
                "bin/lab repairs the lab",
                done.stderr.decode(errors="replace")[-300:],
            )
        return done.stdout.decode().strip()

    def guard(self) -> Guard:
        found = Guard.from_fields(self.ask("--raw", "hmget", scripts.GUARD, *FIELDS.split()).split("\n"))
        if found is None or found.state != MEMBER:
            raise Problem(
                f"{self.name} is not in the quorum: it is {found.state if found else 'without a guard'}",
                "bin/lab repairs the lab",
            )
        return found

    def fill(self, count: int, writer: str, clock_ms: int) -> None:
        guard = self.guard()
        self.ask("-x", "script", "load", stdin=scripts.CP_STORE.source)
        # redis-cli prints a line per error. Use a file: nothing would drain a pipe during the load, and redis-cli would
        # block.
        with tempfile.TemporaryFile() as out:
            code = self._feed(stores(count, guard, writer, clock_ms), out)
            output = _tail(out)
        if code != 0 or f"errors: 0, replies: {math.ceil(count / BATCH)}" not in output:
            raise Problem(
                f"{self.name} rejected the keys",
                "see Redis's output above; bin/lab repairs the lab",
                output or f"exit code {code}",
            )
        self._verify(count, guard, writer, clock_ms)

    def _feed(self, chunks: Iterator[bytes], out: IO[bytes]) -> int:
        """Pipe the commands to redis-cli, and return its exit code."""
        process = subprocess.Popen(
            [*self._cli, "--pipe", "--pipe-timeout", "120"], stdin=subprocess.PIPE, stdout=out, stderr=subprocess.STDOUT
        )
        timer = threading.Timer(FILL_SECONDS, process.kill)
        timer.start()
        try:
            assert process.stdin is not None  # noqa: S101 - narrows the type
            with contextlib.suppress(BrokenPipeError), process.stdin:  # the caller reports redis-cli's output
                for chunk in chunks:
                    process.stdin.write(chunk)
            return process.wait()
        finally:
            timer.cancel()
            process.kill()

    def _verify(self, count: int, guard: Guard, writer: str, clock_ms: int) -> None:
        """Check the stored data, because the script returns a rejection as a list, which --pipe does not count as an
        error.
        """
        if (now := self.guard()) != guard:
            raise Problem(
                f"the guard of {self.name} changed during the load: {guard} before, {now} now",
                "run bin/lab, then start again",
            )
        for number in (0, count - 1):
            stored = self.ask("--raw", "hget", scripts.cp_key(key(number)), "t")
            if stored != tag(number, guard.region_epoch, writer, clock_ms):
                raise Problem(
                    f"{self.name} does not hold {key(number)} as it was written: {stored or 'nothing'}",
                    "run bin/lab, then start again",
                )


def _tail(out: IO[bytes]) -> str:
    out.seek(max(0, out.seek(0, os.SEEK_END) - 400))
    return out.read().decode(errors="replace")


def nodes_of(lab: hosts.Lab, region: str) -> list[Node]:
    found = []
    for host in lab.hosts:
        if host.serves and host.region == region:
            docker = [*hosts.ssh_command(lab, host), "sudo", "docker"]
            listing = [*docker, "ps", "--format", "'{{.Names}}'", "--filter", "name=^db_g"]
            listed = subprocess.run(listing, capture_output=True, text=True, timeout=60)
            if listed.returncode != 0:
                raise Problem.of(f"cannot list the nodes of {host.name}", listed, "bin/lab repairs the lab")
            found += [Node(name, [*docker, "exec", "-i", name]) for name in sorted(listed.stdout.split())]
    return found


def fill(nodes: list[Node], count: int) -> None:
    """Write the same registers to all nodes in parallel."""
    writer, now = secrets.token_hex(8), int(time.time() * 1000)
    with ThreadPoolExecutor(max_workers=max(1, len(nodes))) as pool:
        list(pool.map(lambda node: node.fill(count, writer, now), nodes))


def loaded(lab: hosts.Lab) -> int:
    """The number of keys that an earlier run loaded, read through the API; 0 if none."""
    status, response = smoke_test.ask(
        edges.active(lab)[0], "cp", "GET", f"/read/{COUNT_KEY}", role="read", client=edges.CLIENT
    )
    return int(str(response.get("value"))) if status == 200 else 0


def load(lab: hosts.Lab, region: str, count: int, step: Step) -> str:
    """Ensure that every node of the region has `count` keys, and verify a sample.

    Returns a note for the progress line.
    """
    before = loaded(lab)
    if before > count:
        raise Problem(
            f"the lab already holds {before} keys, more than {count}",
            f"use --keys {before}, or run bin/lab down, then bin/lab",
        )
    if before < count:
        found = nodes_of(lab, region)
        if len(found) != 3:
            raise Problem(f"{region} has {len(found)} running nodes, but needs three", "bin/lab repairs the lab")
        step.say(f"{count} keys on {', '.join(node.name for node in found)}")
        fill(found, count)
    verify_sample(lab, count)
    if before < count:
        smoke_test.retry_until(
            time.monotonic() + 20,
            edges.active(lab)[0],
            "cp",
            "POST",
            f"/write/{COUNT_KEY}",
            body=str(count),
            client=edges.CLIENT,
        )
    return "already loaded" if before == count else f"{count} loaded"


def verify_sample(lab: hosts.Lab, count: int) -> None:
    """Read about 100 of the keys, spread over the active edges. Raises Problem if one is missing or has changed."""
    found = edges.active(lab)
    for turn, number in enumerate(range(0, count, max(1, count // 100))):
        edge = found[turn % len(found)]
        smoke_test.retry_until(
            time.monotonic() + 20,
            edge,
            "cp",
            "GET",
            f"/read/{key(number)}",
            want=value(number),
            role="read",
            client=edges.CLIENT,
        )

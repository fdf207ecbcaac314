"""Answers for a `docker` stub (stubs.py) that run a container's command on this machine."""

from collections.abc import Callable, Mapping

from tests.support.service.cluster import PASSWORD, program
from tests.support.stubs import Call, Exec, Rules

#: redis-cli's options for a node of the service's test cluster.
CLUSTER_LOGIN = ("--user", "tester", "--pass", PASSWORD, "--no-auth-warning")
#: The pattern for the call with which modules list the running containers.
LIST_RUNNING = "ps --filter=status=running *"


def redis_cli(port: int, *options: str) -> Callable[[Call], Exec]:
    """Answer `exec NODE redis-cli ...` with the Redis on `port`, unless the call has its own address."""
    return lambda call: Exec(["redis-cli", "-p", port, *options, *call.after("redis-cli")])


def app_instance(name: str, settings: Mapping[str, str]) -> Rules:
    """The rules for a host with one app instance, which runs this checkout's `holdfast`."""
    holdfast = program(None)
    return {
        LIST_RUNNING: name,
        f"exec {name} holdfast *": lambda call: Exec([*holdfast, *call.after("holdfast")], **settings),
    }

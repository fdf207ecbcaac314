"""Two regions with a witness and a failover agent for each node. West is active."""

from __future__ import annotations

import itertools
import re
import threading
import time
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.support import ROOT
from tests.support.service.cluster import PASSWORD, App, Node
from tests.support.service.histories import Connection
from tests.support.service.two_regions import NAMES, Region, Regions
from tests.support.waiting import wait_for

ACL = ROOT / "roles/witness/templates/users.acl.j2"


class Witnessed(Regions):
    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.witness = Node("witness", root / "witness")
        self.to_witness = {region.name: self.proxies.path(self.witness.port) for region in (self.west, self.east)}
        for region, other in ((self.west, "east"), (self.east, "west")):
            # Use "localhost", because arming refuses a witness that has the same address as a node (127.0.0.1).
            region.settings = {"WITNESS": f"localhost:{self.to_witness[region.name].port}", "PEER_REGION": other}
            region.settings |= {"DATA_FORMAT": "2", "ZONE": "shared"}

    def start(self) -> None:
        self.start_witness()
        super().start()
        for node in self.east.nodes.values():
            node.client().config_set("replica-serve-stale-data", "yes")  # as role redis_node configures it
        assert self.auto("off", "--if-new")[1]["changed"]
        self.west.run("replicate", "ap")
        self.active_agent = self.agent(self.west, *NAMES)
        self.agents = [self.agent(self.east, name) for name in NAMES]

    def stop(self) -> None:
        super().stop()
        self.witness.kill()

    def start_witness(self) -> None:
        self.witness.start()
        rules = re.search(r"resetkeys .*", ACL.read_text())[0].split()
        self.witness.client().execute_command("ACL", "SETUSER", "service", *rules)

    def agent(self, region: Region, *nodes: str, **extra: Any) -> App:
        for node in nodes:
            (region.root / "redis" / node).mkdir(parents=True, exist_ok=True)
            if not (path := region.root / "redis" / node / "replication.conf").exists():
                path.write_text(f"replicaof 127.0.0.1 1\nmasterauth {PASSWORD}\n")
        host = {"HOST_DIR": str(region.root), "RECORDS_DIR": str(region.root / "records"), **extra}
        return region.run("agent", local=nodes[0], LOCAL_NODES=",".join(nodes), REDIS_USERNAME="tester", **host)

    def set_rpo(self, seconds: int, *hosts: tuple[str, ...]) -> None:
        """Restart the standby's agents with this RPO limit. Each of ``hosts`` lists the nodes of one agent."""
        for agent in self.agents:
            agent.stop()
        self.east.settings["FAILOVER_RPO_SEC"] = str(seconds)
        self.agents = [self.agent(self.east, *nodes) for nodes in hosts]

    def auto(self, *arguments: str, **extra: str) -> tuple[int, dict[str, Any], str]:
        return self.west.region("auto", *arguments, **extra)

    def arm(self) -> None:
        code, result, stderr = self.auto("on")
        assert (code, result.get("state")) == (0, "armed"), stderr
        self.in_step()

    def held(self, field: str) -> str:
        return (self.witness.client().hget("holdfast:witness", field) or b"").decode()

    def switches(self) -> list[str]:
        """The automatic failover switch (on or off) in each west guard, unless it is from an earlier incarnation."""
        guards = [self.west.guard(name) for name in NAMES]
        return [g["failover"].split()[0] for g in guards if g.get("failover", "").endswith(g["incarnation"])]

    def await_state(self, state: str) -> None:
        wait_for(state, lambda: self.agents[0].metric(f'failover_state{{state="{state}"}}'), pause=0.2)

    def partition(self, standby: bool = True, witness: bool = True) -> None:
        """Set whether west is cut off from the standby and from the witness."""
        self.cut_regions(standby)
        for cable in self.cables.values():
            cable.cut = standby
        self.to_witness["west"].cut = witness


def running(root: Path):
    """Start both regions and the witness, yield them, and stop them. Fixtures use this with ``yield from``."""
    with Witnessed(root) as made:
        yield made


@contextmanager
def client(app, prefix):
    """Writes new keys through the fast path. Yields a growing list of (time of the answer, status, key)."""
    answers, over = [], threading.Event()

    def write():
        connection = Connection(app.port)
        for number in itertools.takewhile(lambda _: not over.wait(0.05), range(5000)):
            status, _ = connection.ask("POST", f"/write/{prefix}{number}/v")
            answers.append((time.monotonic(), status, f"{prefix}{number}"))

    thread = threading.Thread(target=write, daemon=True)
    thread.start()
    try:
        yield answers
    finally:
        over.set()
        thread.join()


def acknowledged(answers):
    return [(at, key) for at, status, key in answers if status == 200]


def more(answers, count):
    wanted = len(answers) + count
    wait_for(f"{count} more answers", lambda: len(answers) >= wanted)

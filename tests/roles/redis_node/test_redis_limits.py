"""New resource limits are applied without a restart. Uses the role's tasks and Compose template, with a local Redis."""

import re

import yaml

from tests.support import ROOT
from tests.support.plays import entry_point
from tests.support.programs import succeeded
from tests.support.redis_tasks import port_of, run, running_node

#: Role redis_node's variables, apart from the nodes.
VARIABLES = {
    **yaml.safe_load((ROOT / "roles/redis_node/defaults/main.yml").read_text()),
    "redis_node_image": "db@sha256:0",
    "redis_node_memory_limit_bytes": 2_000_000_000,
    "redis_node_write_bytes_per_second": 1,  # low enough that the replication backlog is only 1 MiB
}
EXISTING_COMPOSE = """
services:
  db_g1:
    deploy:
      resources:
        limits: {cpus: "0.5", memory: 123456789b, pids: 64}
"""
MIB = 1 << 20


def role_task(place, name: str, **given: object) -> list[dict]:
    """Tasks that read the existing Compose file and then render the role's template to written.yaml."""
    template = {"src": str(ROOT / f"roles/redis_node/templates/{name}"), "dest": str(place / "written.yaml")}
    return [
        {
            "ansible.builtin.command": f"cat {place}/compose.yaml",
            "register": "__redis_node_compose",
            "failed_when": False,
        },
        {"ansible.builtin.template": template, "vars": given},
    ]


def test_the_compose_file_keeps_the_limits_that_the_container_was_created_with(tmp_path):
    with running_node(tmp_path / "data") as client:
        for existing, wanted in (("", ("1.0", f"{2_000_000_000 + MIB}b")), (EXISTING_COMPOSE, ("0.5", "123456789b"))):
            (tmp_path / "compose.yaml").write_text(existing)
            given = VARIABLES | {"__redis_node_hash": "x"}
            succeeded(
                run(tmp_path, role_task(tmp_path, "redis_node.yaml.j2"), {"a": {"db_g1": port_of(client)}}, **given)
            )
            limits = yaml.safe_load((tmp_path / "written.yaml").read_text())["services"]["db_g1"]["deploy"][
                "resources"
            ]["limits"]
            assert (limits["cpus"], limits["memory"]) == wanted


def test_a_node_that_is_recreated_anyway_gets_the_current_limits(tmp_path):
    (tmp_path / "compose.yaml").write_text(
        EXISTING_COMPOSE + EXISTING_COMPOSE.partition("services:")[2].replace("g1", "g2")
    )
    tasks = role_task(tmp_path, "redis_node.yaml.j2", __redis_node_starting=["db_g1"])
    succeeded(run(tmp_path, tasks, {"a": {"db_g1": 1, "db_g2": 2}}, **VARIABLES | {"__redis_node_hash": "x"}))
    services = yaml.safe_load((tmp_path / "written.yaml").read_text())["services"].values()
    assert [one["deploy"]["resources"]["limits"]["memory"] for one in services] == [
        f"{2_000_000_000 + MIB}b",
        "123456789b",
    ]


def test_new_limits_are_applied_to_a_running_node_idempotently(tmp_path):
    tasks = [entry_point("redis_node", "limits")]
    with running_node(tmp_path / "data", "--maxmemory", "1000000") as client:
        run_id = client.info("server")["run_id"]
        for current_limits in ("500000000 123456789", f"1500000000 {2_000_000_000 + MIB}"):
            updates = []
            given = VARIABLES | {"redis_node_cpus": "1.5", "redis_node_maxmemory_bytes": 50_000_000}
            docker = {"inspect * db_g1": current_limits, "update *": updates.append, "update * db_g1": ""}
            done = succeeded(run(tmp_path, tasks, {"a": {"db_g1": port_of(client)}}, docker, **given))
            assert client.config_get("maxmemory")["maxmemory"] == str(50_000_000 + MIB)
            output = "\n".join(call.line for call in updates)
            changed = int(re.search(r"changed=(\d+)", done.stdout)[1])
            if current_limits.startswith("5"):
                limit = 2_000_000_000 + MIB
                assert output == f"update --cpus 1.5 --memory {limit} --memory-swap {limit * 2} db_g1" and changed == 1
            else:
                assert output == "" and changed == 0, "a second run must change nothing"
        assert client.info("server")["run_id"] == run_id, "the node must not restart"

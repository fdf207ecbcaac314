"""Other limits reach a node while it runs: the role's own tasks and Compose file, with a real Redis in place of the container."""

import re

import yaml
from programs import succeeded
from redis_tasks import ROOT, port_of, run, running_node

#: What role redis_node is given besides its nodes.
GIVEN = {
    **yaml.safe_load((ROOT / "roles/redis_node/defaults/main.yml").read_text()),
    "redis_node_image": "db@sha256:0",
    "redis_node_memory_limit_bytes": 2_000_000_000,
    "redis_node_write_bytes_per_second": 1,  # a backlog of 1 MiB
}
MADE = """
services:
  db_g1:
    deploy:
      resources:
        limits: {cpus: "0.5", memory: 123456789b, pids: 64}
"""
MIB = 1 << 20


def role_task(place, name: str, **given: object) -> list[dict]:
    """The role's template, into a file of the test; and what it reads before."""
    template = {"src": str(ROOT / f"roles/redis_node/templates/{name}"), "dest": str(place / "written.yaml")}
    return [
        {"ansible.builtin.command": f"cat {place}/compose.yaml", "register": "__redis_node_compose", "failed_when": False},
        {"ansible.builtin.template": template, "vars": given},
    ]


def test_compose_finds_the_limits_with_which_the_container_was_made(tmp_path):
    with running_node(tmp_path / "data") as client:
        for made, wanted in (("", ("1.0", f"{2_000_000_000 + MIB}b")), (MADE, ("0.5", "123456789b"))):
            (tmp_path / "compose.yaml").write_text(made)
            given = GIVEN | {"__redis_node_hash": "x"}
            succeeded(run(tmp_path, role_task(tmp_path, "redis_node.yaml.j2"), {"a": {"db_g1": port_of(client)}}, **given))
            limits = yaml.safe_load((tmp_path / "written.yaml").read_text())["services"]["db_g1"]["deploy"]["resources"]["limits"]
            assert (limits["cpus"], limits["memory"]) == wanted


def test_a_running_node_is_given_what_it_may_hold_and_use_and_once_only(tmp_path):
    tasks = yaml.safe_load((ROOT / "roles/redis_node/tasks/limits.yml").read_text())
    with running_node(tmp_path / "data", "--maxmemory", "1000000") as client:
        began = client.info("server")["run_id"]
        for uses in ("500000000 123456789", f"1500000000 {2_000_000_000 + MIB}"):
            (tmp_path / "uses").write_text(uses)
            (tmp_path / "updated").write_text("")
            given = GIVEN | {"redis_node_cpus": "1.5", "redis_node_maxmemory_bytes": 50_000_000}
            engine = f"case $1 in inspect) cat {tmp_path}/uses; exit ;; update) echo $@ >> {tmp_path}/updated; exit ;; esac\n"
            done = succeeded(run(tmp_path, tasks, {"a": {"db_g1": port_of(client)}}, engine=engine, **given))
            assert client.config_get("maxmemory")["maxmemory"] == str(50_000_000 + MIB)
            said = (tmp_path / "updated").read_text()
            changed = int(re.search(r"changed=(\d+)", done.stdout)[1])
            if uses.startswith("5"):
                limit = 2_000_000_000 + MIB
                assert said == f"update --cpus 1.5 --memory {limit} --memory-swap {limit * 2} db_g1\n" and changed == 2
            else:
                assert said == "" and changed == 0, "a second run changes nothing"
        assert client.info("server")["run_id"] == began, "the node went on running"

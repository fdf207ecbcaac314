"""How the real plays handle missing hosts. The tasks that inspect hosts are stubs."""

import json
import shutil

import pytest

from tests.support import ROOT
from tests.support.plays import play_calling, run, task_file


class Zones:
    """How playbooks/zones.yml detects the active region.

    East is the initial region; host `old` may report that west is active now.
    """

    def __init__(self, place):
        self.place = place
        role = place / "roles/redis_node"
        (role / "tasks").mkdir(parents=True)
        facts = {"redis_node_active_regions": "{{ serving }}", "redis_node_new_nodes": "{{ new_nodes }}"}
        (role / "tasks/observe.yml").write_text(json.dumps([{"name": "Stand in", "ansible.builtin.set_fact": facts}]))
        self.play = {"hosts": "zones", "tasks": [task_file("detect_active_region")]}
        shown = "ACTIVE {{ inventory_hostname }} {{ region_active | default('as at first') }}"
        self.play["tasks"].append({"name": "Show it", "ansible.builtin.debug": {"msg": shown}})
        self.play["vars"] = {"region_active_at_first": "east"}

    def run(self, *arguments, west=True):
        def host(new_nodes, serving):
            return {"new_nodes": new_nodes, "serving": serving}

        serves = [{"epoch": 4, "region": "west"}] if west else []
        return run(self.place, self.play, {"old": host([], serves), "new": host(["db_g1"], [])}, *arguments)


def test_a_new_node_learns_the_active_region_from_the_other_hosts(tmp_path):
    code, output = Zones(tmp_path).run()
    assert code == 0 and "ACTIVE new west" in output, output


def test_a_run_limited_to_a_new_node_requires_region_active(tmp_path):
    zones = Zones(tmp_path)
    code, output = zones.run("--limit", "new")
    assert code != 0 and "db_g1 has never run on new" in output and "-e region_active=east" in output, output
    code, output = zones.run("--limit", "new", "-e", "region_active=west")
    assert code == 0 and "ACTIVE new west" in output, output
    assert zones.run("--limit", "old")[0] == 0


def test_an_existing_node_and_a_first_deployment_need_no_active_region(tmp_path):
    zones = Zones(tmp_path)
    assert zones.run("--limit", "old", west=False)[0] == 0
    code, output = zones.run(west=False)
    assert code == 0 and "ACTIVE new as at first" in output, output


class NameServers:
    """The play of dr_failover.yml that selects the name servers to update. A stub role prints the selection."""

    def __init__(self, place, port):
        self.place, self.port = place, port
        role = place / "roles/dns_failover"
        shutil.copytree(ROOT / "roles/dns_failover", role, ignore=shutil.ignore_patterns("argument_specs.yml"))
        for name, task in {
            "observe": {"ansible.builtin.set_fact": {"dns_failover_observed": "{{ observed }}"}},
            "observe_there": {"ansible.builtin.set_fact": {"dns_failover_observed": "{{ observed }}"}},
            "check_point": {"ansible.builtin.debug": {"msg": "MOVED by {{ inventory_hostname }}"}},
        }.items():
            (role / f"tasks/{name}.yml").write_text(json.dumps([{"name": "Stand in"} | task]))
        self.play = play_calling("runbooks/dr_failover.yml", "dns_failover", "check_point")
        del self.play["vars"]

    def run(self, **servers):
        """Run the play, and return (exit code, hosts that switched DNS, output).

        Each argument is host=(reachable by SSH, the DNS server that it queries). A server of None does not respond.
        """
        hosts = {}
        for name, (reached, server) in servers.items():
            observed = {"answers": server is not None, "server": server or "192.0.2.1"}
            hosts[name] = {
                "ansible_host": "127.0.0.1",
                "ansible_port": self.port if reached else 1,
                "observed": observed,
            }
        code, output = run(self.place, self.play, hosts)
        return code, [name for name in servers if f"MOVED by {name}" in output], output


REACHABLE, UNREACHABLE = True, False


@pytest.mark.parametrize(
    ("servers", "moved"),
    [
        ({"one": (REACHABLE, "192.0.2.1"), "two": (REACHABLE, "192.0.2.2")}, ["one", "two"]),
        ({"one": (REACHABLE, "192.0.2.1"), "two": (UNREACHABLE, None)}, ["one"]),
        ({"one": (REACHABLE, None), "two": (REACHABLE, "192.0.2.2")}, ["two"]),
        # Name server two would keep pointing clients at the lost region.
        ({"one": (REACHABLE, "192.0.2.1"), "two": (UNREACHABLE, "192.0.2.2")}, []),
        # A shared external primary, which the first host updates.
        ({"one": (REACHABLE, "192.0.2.53"), "two": (UNREACHABLE, "192.0.2.53")}, ["one"]),
        ({"one": (UNREACHABLE, "192.0.2.53"), "two": (UNREACHABLE, "192.0.2.53")}, []),
    ],
    ids=[
        "both",
        "one is down",
        "one is stopped",
        "one cannot be reached and answers",
        "one primary for both",
        "nobody moves the primary",
    ],
)
def test_a_live_name_server_that_cannot_be_updated_stops_a_failover(tmp_path, ssh, servers, moved):
    code, found, output = NameServers(tmp_path, ssh).run(**servers)
    assert found == moved and (code == 0) == bool(moved), output
    assert moved or f"Name server {servers['two'][1]} still answers" in output, output

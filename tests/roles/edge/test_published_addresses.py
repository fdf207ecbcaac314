"""The edge listens on a passthrough load balancer's address, even while the edge container is being replaced.

nftables is real; a stub stands in for Docker.
"""

import contextlib
import re

import pytest
import yaml

from tests.support import ROOT
from tests.support.own_host import PATH, OwnHost
from tests.support.plays import entry_point, run_play
from tests.support.programs import succeeded, write_program
from tests.support.stubs import Exec, Stub

ROLE = ROOT / "roles/edge"
DOCKER = {
    "ps *": "old",
    "compose config --hash edge": "edge new",
    "compose run * --name edge_stand_in *": "",
    "inspect * edge_stand_in": "healthy 127.0.0.9",
    "compose up * edge": Exec(["nft", "list", "ruleset"]),
    "stop * edge_stand_in": "",
    "rm --force edge_stand_in": "",
}


def test_each_valid_address_is_published_once(tmp_path):
    wrong = [
        "kv.example.net",
        "127.0.0.2/32",
        "127.0.0.2:5001",
        "::1",
        "0.0.0.0",
        "127.0.0.256",
        "127.0.2",
        "127.0.0.2.",
        "",
    ]
    hosts = {
        "plain": {},
        "balanced": {"extra": ["127.0.0.250", "127.0.0.1"]},
        "wildcard": {"bind": "0.0.0.0", "extra": ["127.0.0.2"]},
        "wrong": {"extra": wrong},
    }
    Stub(tmp_path / "ss", {"* --listening *": ""})
    tasks = [entry_point("edge", "preflight")]
    tasks += [
        {
            "ansible.builtin.template": {
                "src": f"{ROLE}/templates/edge.yaml.j2",
                "dest": str(tmp_path / "{{ inventory_hostname }}"),
            }
        }
    ]
    given = {"edge_image": "edge"}
    given |= {
        "edge_bind_address": "{{ bind | default('127.0.0.1') }}",
        "edge_extra_addresses": "{{ extra | default([]) }}",
    }
    done = run_play(tmp_path, {"tasks": tasks}, hosts=hosts, variables=given, PATH=f"{tmp_path}:{PATH}")
    for name, addresses in {
        "plain": ["127.0.0.1"],
        "balanced": ["127.0.0.1", "127.0.0.250"],
        "wildcard": ["0.0.0.0"],
    }.items():
        ports = yaml.safe_load((tmp_path / name).read_text())["services"]["edge"]["ports"]
        assert ports == [f"{address}:{port}:{port}" for address in addresses for port in (5001, 5002)]
    assert not (tmp_path / "wrong").exists() and ", ".join(wrong) in " ".join(done.stdout.split())


@pytest.mark.parametrize(
    ("addresses", "match"),
    [
        ("127.0.0.1", "ip daddr 127.0.0.1"),
        ("127.0.0.1,127.0.0.3", "ip daddr { 127.0.0.1, 127.0.0.3 }"),
        ("0.0.0.0", "fib daddr type local"),
    ],
)
def test_the_temporary_edge_takes_over_every_published_address(tmp_path, addresses, match):
    Stub(tmp_path / "docker", DOCKER)
    write_program(tmp_path / "sleep", "#!/bin/sh\n")
    write_program(
        tmp_path / "replace.sh", (ROLE / "files/replace.sh").read_text().replace("/opt/holdfast", str(tmp_path))
    )
    with contextlib.closing(OwnHost(tmp_path)) as host:
        rules = succeeded(
            host.run("./replace.sh", addresses, "5001", "5002", env={"PATH": f"{tmp_path}:{PATH}"})
        ).stdout
    assert re.findall(r"(\S.*) tcp dport (\d+) dnat to 127.0.0.9:\2", rules) == [(match, "5001"), (match, "5002")]

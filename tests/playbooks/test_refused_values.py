"""Preflight accepts valid values, and rejects invalid ones with the variable's name and a fix.

Each case is a host in a single playbook run.
"""

import re

import pytest

from tests.support.plays import run_play

PLAY = """
- hosts: all
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.include_role: {name: "{{ role }}", tasks_from: preflight}
        - ansible.builtin.copy: {content: passed, dest: "{{ said_file }}"}
      rescue:
        - ansible.builtin.copy:
            content: "{{ results | map(attribute='msg', default='') | join(' ') }}"
            dest: "{{ said_file }}"
          vars: {results: "{{ ansible_failed_result.results | default([ansible_failed_result]) }}"}
"""
NODES = [
    {"name": f"db_g{number}", "host": f"host{number}", "address": f"192.0.2.{number}", "port": 16379}
    for number in (1, 2, 3)
]
TOKENS = [
    {"name": role, "role": role, "sha256": digit * 64}
    for role, digit in (("read", "1"), ("write", "2"), ("admin", "3"))
]
STANDBY = [node | {"address": node["address"].replace("192.0.2", "198.51.100")} for node in NODES]
WITNESS = {"app_witness": "203.0.113.1:6379", "app_peer_region": "west", "app_peer_nodes": STANDBY}
VALID_VARIABLES = {
    "app": {
        "app_image": "",
        "app_region": "east",
        "app_zone": "a",
        "app_nodes": NODES,
        "app_local_nodes": ["db_g1"],
        "app_redis_password": "p" * 32,
        "app_secret_key": "k" * 32,
        "app_api_tokens": TOKENS,
    },
    "redis_node": {
        "redis_node_image": "",
        "redis_node_nodes": NODES[:1],
        "redis_node_peers": NODES[1:],
        "redis_node_service_password": "service" * 5,
        "redis_node_operator_password": "operator" * 4,
        "redis_node_replica_password": "replica" * 5,
    },
    "registry": {
        "registry_username": "holdfast",
        "registry_password": "correct horse battery staple",
        "registry_port": 15000,
    },
}
CASES = {
    "zone-is-a-number": ("app", {"app_zone": 1}, "^passed$"),
    "zone-looks-like-one": ("app", {"app_zone": "08"}, "^passed$"),
    "numbers-as-text": (
        "app",
        {"app_replicas": "3", "app_drain_seconds": "5", "app_audit_pseudonymise": "no"},
        "^passed$",
    ),
    "zone-is-yes": ("app", {"app_zone": True}, r"zone \(True\) .* in quotes"),
    "zone-with-a-space": ("app", {"app_zone": "on the left"}, "^app_zone is 'on the left': use letters, digits"),
    "zone-with-a-quote": ("app", {"app_zone": 'a"b: {$c'}, "^app_zone is .* use letters, digits"),
    "region-is-a-number": ("app", {"app_region": 1}, r"region \(1\) .* in quotes"),
    "limits": ("app", {"app_rate_limits": "ten a day"}, "^app_rate_limits .* 'ten a day': use"),
    "token-limits": ("app", {"app_token_rate_limits": 5000}, "^app_token_rate_limits .* 5000: use"),
    "too-long": ("app", {"app_drain_seconds": 700}, "^app_drain_seconds is 700: set it to a number from 0 to 600"),
    "no-number": ("app", {"app_replicas": "some"}, "app_replicas"),
    "nothing": ("app", {"app_replicas": None}, "app_replicas"),
    "memory": ("app", {"app_memory_limit": "a lot"}, "app_memory_limit is a lot.* 256M"),
    "workers": ("app", {"app_workers": "4", "app_cpus": "3.5", "app_memory_limit": "0.5 GiB"}, "^passed$"),
    "short-grace": ("app", {"app_expiry_grace_seconds": 900}, "^app_expiry_grace_seconds is 900: .* 1200"),
    "no-workers": ("app", {"app_workers": 0}, "^app_workers is 0: .* 1 to 32"),
    "workers-without-cores": ("app", {"app_workers": 2}, "app_cpus to 2 "),
    "workers-without-memory": ("app", {"app_workers": 4, "app_cpus": "4"}, "app_memory_limit to at least 512M"),
    "detection": (
        "app",
        WITNESS | {"app_failover_detection_seconds": 2},
        "^app_failover_detection_seconds is 2: .* from 4",
    ),
    "rpo": (
        "app",
        WITNESS | {"app_failover_detection_seconds": 300},
        "^app_failover_rpo_seconds is 300, .* at least 309",
    ),
    "token-twice": ("app", {"app_api_tokens": [*TOKENS, TOKENS[0]]}, r"^app_api_tokens, entry 4 \(read\) .* unique"),
    "not-filled-in": ("app", {"app_secret_key": "<write 32 random characters here>"}, "vault_app_secret_key"),
    "pass-phrases": (
        "redis_node",
        {
            f"redis_node_{user}_password": f"""the {user}'s pass phrase: "$50 \\ 100%" #1"""
            for user in ("service", "operator", "replica")
        },
        "^passed$",
    ),
    "space-at-the-end": (
        "redis_node",
        {"redis_node_service_password": "a long password with a space " * 2},
        "begins or ends with",
    ),
    "line-break-at-the-end": (
        "redis_node",
        {"redis_node_operator_password": "from a block of YAML, with its end\n"},
        "begins or ends with",
    ),
    "listens-on-a-name": (
        "redis_node",
        {"redis_node_bind_address": "a1.example.net"},
        "redis_node_bind_address is a1.example.net",
    ),
    "directory-with-a-colon": (
        "redis_node",
        {"redis_node_data_directory": "/srv/a:b"},
        "redis_node_data_directory is /srv/a:b",
    ),
    "directory-with-a-space": ("redis_node", {"redis_node_data_directory": "/srv/my data"}, "^passed$"),
    "user-with-a-colon": ("registry", {"registry_username": "hold:fast"}, r"registry_username \(hold:fast\) .* colon"),
    "registry": ("registry", {}, "^passed$"),
}


@pytest.fixture(scope="module")
def messages(tmp_path_factory) -> dict[str, str]:
    """Case -> preflight's error message, or `passed`."""
    place = tmp_path_factory.mktemp("refused")
    hosts = {
        name: {"role": role, "said_file": str(place / name), **VALID_VARIABLES[role], **more}
        for name, (role, more, _) in CASES.items()
    }
    done = run_play(place, PLAY, hosts=hosts)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-1000:]
    return {name: " ".join((place / name).read_text().split()) for name in CASES}


@pytest.mark.parametrize("case", CASES)
def test_preflight_accepts_valid_values_and_explains_invalid_ones(messages, case):
    assert re.search(CASES[case][2], messages[case]), messages[case]

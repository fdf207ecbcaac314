"""The action dns_failover_ask queries a real BIND from a host without dnspython, as release 0.2.0 left its name
servers.
"""

import json
import venv

import dns.message
import pytest

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.named import Named
from tests.support.role_modules import load

RECORDS = 'epoch.ok TXT "west 7"\ncp.ok A 192.0.2.2\ncp.ok A 192.0.2.1\ncp.ok AAAA 2001:db8::1\nap.ok CNAME www\n'


@pytest.mark.parametrize("strategy", ["mitogen_linear", pytest.param("linear", marks=pytest.mark.long)])
def test_a_host_needs_only_the_standard_library(tmp_path, strategy):
    venv.create(tmp_path / "host", symlinks=True)
    for kind in ("library", "action_plugins"):
        (tmp_path / kind).symlink_to(ROOT / "roles/dns_failover" / kind)
    named = Named(tmp_path)
    (tmp_path / "zone").write_text((tmp_path / "zone").read_text() + RECORDS)
    arguments = {"domain": "ok.example", "servers": ["127.0.0.1", "127.0.0.2"], "port": named.port}
    tasks = [
        {"dns_failover_ask": arguments, "register": "result", "check_mode": True},
        {"ansible.builtin.copy": {"content": "{{ result.answers | to_json }}", "dest": f"{tmp_path}/answers"}},
    ]
    play = {"hosts": "all", "vars": {"ansible_python_interpreter": f"{tmp_path}/host/bin/python"}, "tasks": tasks}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    with named:
        done = playbook("-i", "ns1,", "-c", "local", tmp_path / "play.yml", ANSIBLE_STRATEGY=strategy)
    assert done.returncode == 0, done.stdout + done.stderr
    up, down = json.loads((tmp_path / "answers").read_text())
    assert up["answers"] and (up["region"], up["epoch"]) == ("west", 7)
    assert (up["cp"], up["ap"]) == (["192.0.2.1", "192.0.2.2", "2001:db8::1"], ["192.0.2.80"])
    assert not down["answers"] and down["epoch"] == -1 and down["problem"]


def response(*texts: str, code: str = "NOERROR") -> str:
    records = "".join(f'epoch.kv. 3 IN TXT "{text}"\n' for text in texts)
    return dns.message.from_text(f"id 1\nflags QR\nrcode {code}\n;ANSWER\n{records}").to_wire().hex()


def test_an_invalid_response_is_a_problem_and_not_an_error():
    parse = load("dns_failover", "dns_failover_ask", "action_plugins").parse
    assert parse("kv", "ns1", [response("a 1")], "")["epoch"] == 1
    for packet in (
        response(),
        response("a b"),
        response("a 1", "b 2"),
        response("a 1", code="REFUSED"),
        response("a 1")[:-2],
    ):
        result = parse("kv", "ns1", [packet], "")
        assert not result["answers"] and result["epoch"] == -1 and result["problem"]

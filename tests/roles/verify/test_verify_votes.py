"""The checklist requires every node to be a voting member. The witness runs the same image, but is exempt."""

import pytest

from tests.support.role_modules import load

MODULE = load("verify", "verify_host")


@pytest.mark.parametrize(("name", "passed"), [("db_g1", False), ("witness", None)])
def test_a_primary_without_a_guard_fails_unless_it_is_the_witness(monkeypatch, name, passed):
    host = MODULE.Host.__new__(MODULE.Host)
    host.containers = [{"Name": f"/{name}", "Config": {"Cmd": None, "Env": [f"REDIS_NODE_ID={name}"]}}]
    monkeypatch.setattr(MODULE, "output", lambda *command: "master\n0\n" if command[-1] == "role" else "\n")
    assert host.votes()[0] is passed

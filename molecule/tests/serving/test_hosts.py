"""Checks the state of every deployed host over SSH."""

import json

import pytest


def test_host_runs_debian_13_with_no_failed_units(lab, host_name):
    host = lab.host(host_name)
    assert (host.system_info.distribution, host.system_info.release.split(".")[0]) == ("debian", "13")
    assert host.check_output("systemctl is-system-running") == "running"


def test_memory_overcommit_is_enabled_for_redis(lab, host_name):
    assert lab.host(host_name).sysctl("vm.overcommit_memory") == 1


def test_journal_holds_no_module_arguments(lab, host_name):
    host = lab.host(host_name)
    assert host.check_output(r"journalctl --boot | grep -c 'ansible-[a-z_.]*\[[0-9]*\]: Invoked with' || true") == "0"


def test_secrets_are_not_readable_by_others(lab, serving_name):
    host = lab.host(serving_name)
    listing = host.check_output("find /etc/holdfast /root/.docker -type f -perm /0004 -printf '%p\\n'").splitlines()
    assert not [path for path in listing if path.endswith((".key", "users.acl", "config.json")) or "/secrets/" in path]


def test_holdfast_command_works_on_every_zone_host(lab, serving_name):
    assert (
        json.loads(lab.host(serving_name).check_output("holdfast region status"))["region"]
        == lab.hosts[serving_name]["region"]
    )


@pytest.mark.long
def test_holdfast_command_works_with_all_app_instances_stopped(lab):
    """This test is slow. tests/roles/app has a quick equivalent with fake containers."""
    name = lab.serving[0]
    host = lab.host(name)
    names = host.check_output("docker ps --format '{{.Names}}' | grep -E '^app_[ca]p_'").split()
    host.check_output(f"docker stop {' '.join(names)}")
    try:
        assert json.loads(host.check_output("holdfast region status"))["region"] == lab.hosts[name]["region"]
    finally:
        host.check_output(f"docker start {' '.join(names)}")
        host.check_output("cd /opt/holdfast && docker compose up --detach --no-recreate --wait --wait-timeout 120")

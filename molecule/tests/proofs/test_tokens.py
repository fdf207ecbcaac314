"""A token limited to a prefix is added, used to import and export keys, and revoked. Other clients are not affected.

Each test can be run again on the same lab.
"""

import json
import re
import subprocess
import sys
import time

import pytest
from holdfast_client import Refused

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client
from tests.support.lab.measured import measured
from tests.support.lab.watched import query
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

STANDBY = "lab-dr1"


def deploy(*words: str) -> subprocess.CompletedProcess[str]:
    command = [ROOT / "bin/holdfast-deploy", *words, "-i", "inventories/lab"]
    return subprocess.run(
        command, cwd=ROOT, env=USERS_ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )


def timed(*words: str) -> str:
    started = time.monotonic()
    output = succeeded(deploy(*words)).stdout
    print(f"{' '.join(words[:2])}: {time.monotonic() - started:.1f} s")
    return output


def deploy_tokens(lab, directory) -> None:
    """Deploy under load, and assert that no container restarts and that a pending setting stays pending."""
    look = "sh -c 'docker inspect -f {{.State.StartedAt}} $(docker ps -qf name=^app_); cat /opt/holdfast/app.yaml'"
    hosts = [lab.host(name) for name in [*lab.serving, STANDBY]]
    before = [host.check_output(look) for host in hosts]
    with measured(lab, directory, figure="adding or revoking a token"):
        timed("tokens", "-eapp_log_level=DEBUG")
    assert [host.check_output(look) for host in hosts] == before


def statuses(lab, token: str, *hosts: str) -> set[int]:
    urls = [f"https://{lab.hosts[name]['address']}:{port}/v1/kv/billing/own" for name in hosts for port in (5001, 5002)]
    headers = {"Authorization": f"Bearer {token}"}
    return {lab.client(None).get(url, headers=headers, timeout=5).status_code for url in urls * 2}


@pytest.fixture(scope="module")
def token(lab, tmp_path_factory):
    if "billing" in succeeded(deploy("token", "list")).stdout:
        succeeded(deploy("token", "revoke", "billing"))
    made = timed("token", "add", "billing", "--role=write", "--prefix=billing/").strip()
    deploy_tokens(lab, tmp_path_factory.mktemp("add"))
    return made


def test_the_token_works_only_below_its_prefix(lab, token, edge, mode):
    client = kv_client(lab, edge[mode], token)
    client.put("billing/own", "v")
    assert "billing/own" in [entry.key for entry in client.list("billing/")]
    for request in (lambda: client.put("shipping/1", "v"), lambda: client.get("billing"), lambda: list(client.list())):
        with pytest.raises(Refused) as refused:
            request()
        assert refused.value.code == "forbidden"
    old_path = lab.client(None).post(
        f"{edge[mode]}/write/shipping", data="v", headers={"Authorization": f"Bearer {token}"}, timeout=5
    )
    assert old_path.status_code == 403


def test_keys_can_be_imported_and_exported_through_the_edges(lab, token):
    def client(*words: str, stdin: str = "") -> str:
        env = {
            "HOLDFAST_URL": ",".join(edge["cp"] for edge in lab.edges),
            "HOLDFAST_TOKEN": token,
            "HOLDFAST_CA_FILE": lab.ca_file,
        }
        command = [sys.executable, "-m", "holdfast_client", *words]
        return succeeded(
            subprocess.run(command, cwd=ROOT / "client/src", env=env, input=stdin, capture_output=True, text=True)
        ).stdout

    given = {f"billing/bulk/{number:04}": str(number) for number in range(2000)}
    client("import", "-", stdin="\n".join(json.dumps({"key": key, "value": value}) for key, value in given.items()))
    exported = map(json.loads, client("export", "--prefix=billing/bulk/").splitlines()[1:-1])
    assert {record["key"]: record["value"] for record in exported} == given


def test_a_revoked_token_is_refused_in_both_regions(lab, token, tmp_path):
    assert 401 not in statuses(lab, token, *lab.serving, STANDBY)
    timed("token", "revoke", "billing")
    deploy_tokens(lab, tmp_path)
    assert statuses(lab, token, *lab.serving, STANDBY) == {401}


def test_a_host_that_misses_a_revocation_is_named_and_raises_an_alert(lab):
    def alerted() -> list[str]:
        """Includes pending alerts, which appear 60 s after the last change and fire five minutes later."""
        series = query(lab, "lab-ops1", 'ALERTS{alertname="TokensOutdated"}')
        return re.findall('instance="(.*?)"', "".join(series))

    missed = lab.serving[-1]
    leaked = succeeded(deploy("token", "add", "leaked", "--role=read")).stdout.strip()
    try:
        timed("tokens")
    finally:
        succeeded(deploy("token", "revoke", "leaked"))
    try:
        closed_port = {"ansible_port": f"{{{{ 1 if inventory_hostname == '{missed}' else 22 }}}}"}
        done = deploy("tokens", "-e", json.dumps(closed_port))
        assert done.returncode != 0 and f"{missed} may" in done.stdout, done.stdout
        assert statuses(lab, leaked, lab.serving[0], STANDBY) == {401} and 401 not in statuses(lab, leaked, missed)
        wait_on_lab("the alert names only that host", lambda: alerted() == [missed], 60 + 90)
    finally:
        timed("tokens")
    assert statuses(lab, leaked, missed) == {401}
    wait_on_lab("the alert ends", lambda: not alerted(), 90)

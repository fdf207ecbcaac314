"""A token limited to a prefix is added, used to import and export keys, and revoked. Other clients are not affected.

Each test can be run again on the same lab.
"""

import json
import subprocess
import sys

import pytest
from clients import ROOT, USERS_ENVIRONMENT, kv_client
from holdfast_client import Refused
from measured import measured
from programs import succeeded


def deploy(*words: str) -> subprocess.CompletedProcess[str]:
    command = [ROOT / "bin/holdfast-deploy", *words, "-i", "inventories/lab"]
    return subprocess.run(command, cwd=ROOT, env=USERS_ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True)


@pytest.fixture(scope="module")
def token(lab, tmp_path_factory):
    if "billing" in succeeded(deploy("token", "list")).stdout:
        succeeded(deploy("token", "revoke", "billing"))
    made = succeeded(deploy("token", "add", "billing", "--role=write", "--prefix=billing/")).stdout.strip()
    with measured(lab, tmp_path_factory.mktemp("add")):
        succeeded(deploy("site", "--tags=app"))
    return made


def test_the_token_works_only_below_its_prefix(lab, token, edge, mode):
    client = kv_client(lab, edge[mode], token)
    client.put("billing/own", "v")
    assert "billing/own" in [entry.key for entry in client.list("billing/")]
    for request in (lambda: client.put("shipping/1", "v"), lambda: client.get("billing"), lambda: list(client.list())):
        with pytest.raises(Refused) as refused:
            request()
        assert refused.value.code == "forbidden"
    old_path = lab.client(None).post(f"{edge[mode]}/write/shipping", data="v", headers={"Authorization": f"Bearer {token}"}, timeout=5)
    assert old_path.status_code == 403


def test_keys_can_be_imported_and_exported_through_the_edges(lab, token):
    def client(*words: str, stdin: str = "") -> str:
        env = {"HOLDFAST_URL": ",".join(edge["cp"] for edge in lab.edges), "HOLDFAST_TOKEN": token, "HOLDFAST_CA_FILE": lab.ca_file}
        command = [sys.executable, "-m", "holdfast_client", *words]
        return succeeded(subprocess.run(command, cwd=ROOT / "client/src", env=env, input=stdin, capture_output=True, text=True)).stdout

    given = {f"billing/bulk/{number:04}": str(number) for number in range(2000)}
    client("import", "-", stdin="\n".join(json.dumps({"key": key, "value": value}) for key, value in given.items()))
    exported = map(json.loads, client("export", "--prefix=billing/bulk/").splitlines()[1:-1])
    assert {record["key"]: record["value"] for record in exported} == given


def test_a_revoked_token_is_refused_in_both_regions(lab, token, tmp_path):
    succeeded(deploy("token", "revoke", "billing"))
    with measured(lab, tmp_path):
        succeeded(deploy("site", "--tags=app"))
    for address in (lab.hosts[name]["address"] for name in [*lab.serving, "lab-dr1"]):
        for port in (5001, 5002):
            answer = lab.client(None).get(
                f"https://{address}:{port}/v1/kv/billing/own", headers={"Authorization": f"Bearer {token}"}, timeout=5
            )
            assert answer.status_code == 401, (address, port, answer.text)

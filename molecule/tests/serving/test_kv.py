"""/v1/kv through the edges of a new deployment, with the Python client."""

import json
import uuid

import pytest
from holdfast_client import ConditionFailed

from tests.support.lab.clients import kv_client


def test_a_new_deployment_is_on_format_2(lab, edge, mode):
    assert lab.client(None).get(f"{edge[mode]}/health", timeout=5).json()["data_format"] == 2


def test_binary_values_expiry_and_listing_work_through_an_edge(lab, mode):
    client, prefix = kv_client(lab, lab.edges[0][mode]), f"kv-{uuid.uuid4()}/"
    version = client.put(f"{prefix}a/../b c", b"\xff\0", ttl=600)
    [entry] = client.list(prefix, values=True)
    assert (entry.key, entry.value, entry.version) == (f"{prefix}a/../b c", b"\xff\0", version) and entry.expires
    url = f"{lab.edges[0][mode]}/v1/kv/{prefix}plain"
    etag = lab.client().put(url, data="v", timeout=5).headers["ETag"]
    assert lab.client("read").head(url, headers={"If-None-Match": etag}, timeout=5).status_code == 304


def test_a_counter_and_a_lock_are_shared_by_all_zones(lab):
    clients, key = [kv_client(lab, edge["cp"]) for edge in lab.edges], f"kv-{uuid.uuid4()}"
    counted = [client.update(key, lambda value: str(int(value or 0) + 1)) for client in clients]
    assert counted == [b"%d" % (number + 1) for number in range(len(clients))]
    with clients[0].lock(f"{key}/lock", ttl=60), pytest.raises(ConditionFailed):
        clients[-1].put(f"{key}/lock", "mine", if_absent=True)


def test_client_tokens_have_the_rate_limit_set_by_init_instead_of_the_service_default(lab):
    tokens = json.loads(lab.host("lab-a1").check_output("cat /etc/holdfast/app/secrets/api_tokens"))
    limits = {token["name"]: token["rate_limit"] for token in tokens}
    assert (limits["write"], limits["runbooks"]) == ("60000 per minute", "unlimited")
    client = lab.client()
    assert {client.get(f"{lab.edges[0]['ap']}/v1/kv/no-such-key", timeout=5).status_code for _ in range(250)} == {404}

"""Calls the service through the generated client. Arguments: a token, the CP URL and the AP URL."""

import sys

from openapi_client import ApiClient, Configuration, DefaultApi

token, *urls = sys.argv[1:]
cp, ap = (DefaultApi(ApiClient(Configuration(url, access_token=token))) for url in urls)
cp.v1_tfstate_key_post("infra/copy", cp.v1_tfstate_key_get("infra/original"))
for api in (cp, ap):
    api.health_get()
    api.v1_kv_key_put("a/b", body=bytes(range(256)))
    assert api.v1_kv_key_get("a/b") == bytes(range(256))
    api.write_key_value_post("text", "a value")
    assert api.read_key_get("text").value == "a value"
    api.v1_kv_key_delete("a/b")

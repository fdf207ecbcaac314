"""Synthetic OpenTofu states."""

import base64
import json
import random
import string
import uuid


def state(serial: int = 1, **more: object) -> bytes:
    return json.dumps({"version": 4, "serial": serial, "lineage": "test", **more}).encode()


def encrypted(size: int) -> bytes:
    """A state that looks encrypted, with ``size`` random bytes as its base64-encoded payload."""
    return state(encrypted_data=base64.b64encode(random.Random(1).randbytes(size)).decode())


def typical(size: int) -> bytes:
    """A realistic state of about ``size`` bytes, as JSON without indentation.

    It has resources of 80 types, each with dozens of default attributes and three random ones.
    """
    rng, resources = random.Random(1), []
    words = ["".join(rng.choices(string.ascii_lowercase, k=rng.randint(4, 9))) for _ in range(500)]
    defaults = [None, False, "", [], 0, "default"]
    types = [{"_".join(rng.sample(words, 2)): rng.choice(defaults) for _ in range(10 + n % 50)} for n in range(80)]
    while size > 0:
        number, name = len(resources) % 80, f"{rng.getrandbits(68):017x}"
        own = {"id": name, "arn": f"arn:aws:ec2:eu-west-1:123456789012:thing/{name}"}
        own["uuid"] = str(uuid.UUID(int=rng.getrandbits(128)))
        about = {"mode": "managed", "type": f"aws_{words[number]}", "name": f"r{len(resources)}"}
        about["provider"] = 'provider["terraform.io/builtin/terraform"]'
        resources.append(about | {"instances": [{"schema_version": 0, "attributes": types[number] | own}]})
        size -= len(json.dumps(resources[-1]))
    return state(resources=resources)

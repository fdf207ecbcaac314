#!/usr/bin/python
"""The part of the action dns_failover_ask that runs on the host. It needs only the standard library.

Sends DNS queries over UDP, and returns the raw responses.

Returns:
    exchanges (list): For each server: server, responses (hex, until one is missing), problem.
"""

import socket
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "queries": {"type": "list", "elements": "str", "required": True},  # packets in hex
    "servers": {"type": "list", "elements": "str", "required": True},  # addresses of the name servers
    "port": {"type": "int", "default": 53},  # their UDP port
    "timeout_seconds": {"type": "float", "default": 1},  # the timeout of each of a query's three attempts
}


def exchange(server: str, port: int, query: bytes, seconds: float) -> bytes:
    """Returns the response that has the query's ID. Raises OSError after three attempts."""
    problem = f"no answer within {seconds:g} s, three times"
    for _ in range(3):
        try:
            with socket.socket(socket.AF_INET6 if ":" in server else socket.AF_INET, socket.SOCK_DGRAM) as connection:
                connection.connect((server, port))
                connection.send(query)
                end = time.monotonic() + seconds
                while (left := end - time.monotonic()) > 0:
                    connection.settimeout(left)
                    if (response := connection.recv(4096))[:2] == query[:2]:
                        return response
        except TimeoutError:
            continue
        except OSError as error:
            problem = error.strerror or str(error)
            time.sleep(0.2)
    raise OSError(problem)


def query_server(server: str, params: dict[str, Any]) -> dict[str, Any]:
    responses, problem = [], ""
    try:
        for query in params["queries"]:
            responses.append(exchange(server, params["port"], bytes.fromhex(query), params["timeout_seconds"]).hex())
    except OSError as error:
        problem = str(error)
    return {"server": server, "responses": responses, "problem": problem}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(
        changed=False, exchanges=[query_server(server, module.params) for server in module.params["servers"]]
    )


if __name__ == "__main__":
    main()

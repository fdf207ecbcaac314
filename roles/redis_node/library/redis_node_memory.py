#!/usr/bin/python
"""Reads the memory use and limits of a host's nodes. Read-only. A node that does not answer is left out.

Returns:
    host_bytes (int): The host's memory.
    nodes (list): See Node in holdfast_ops.changes.memory.
"""

from __future__ import annotations

import os

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import containers, redis_info

ARGUMENT_SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},  # the nodes
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    nodes = [
        {
            "name": name,
            "data": int(info["used_memory"]) - int(info["mem_total_replication_buffers"]),
            "resident": int(info["used_memory_rss"]),
            "maxmemory": int(info["maxmemory"]),
            "container": container["HostConfig"]["Memory"],
        }
        for name, container in containers(*module.params["names"]).items()
        if "used_memory" in (info := redis_info(name))
    ]
    module.exit_json(changed=False, nodes=nodes, host_bytes=os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"))


if __name__ == "__main__":
    main()

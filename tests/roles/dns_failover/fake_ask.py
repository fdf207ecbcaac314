"""A stub for the module dns_failover_ask, which reads the zone files instead of querying DNS."""

import os
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

module = AnsibleModule(argument_spec={"domain": {}, "servers": {"type": "list"}})
answers = []
for server in module.params["servers"]:
    zone = Path(os.environ["FAKED"]) / server / "gdnsd/zones/kv.example"
    region, epoch = zone.read_text().split('epoch 3 TXT "')[1].split('"')[0].split()
    address = ["192.0.2.1" if region == "east" else "192.0.2.2"]
    answers.append(
        {
            "server": server,
            "answers": True,
            "region": region,
            "epoch": int(epoch),
            "cp": address,
            "ap": address,
            "problem": "",
        }
    )
module.exit_json(changed=False, answers=answers)

"""Prints whether network_reach finds SSH on three ports of the sandbox. The arguments are SSH options."""

import json
import runpy
import sys
from pathlib import Path

answers = runpy.run_path(f"{Path(__file__).parents[3]}/roles/network/library/network_reach.py")["answers"]
print(json.dumps([answers("127.0.0.1", port, sys.argv[1:], seconds_through_others=60) for port in (2222, 2223, 22)]))

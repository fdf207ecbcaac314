"""Prints the result of the checklist's clock check, inside the sandbox."""

import json
import runpy
from pathlib import Path

Host = runpy.run_path(f"{Path(__file__).parents[3]}/roles/verify/library/verify_host.py")["Host"]
host = Host.__new__(Host)
host.keeps_time = True
print(json.dumps(host.time_kept()))

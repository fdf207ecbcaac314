"""Runs `holdfast backup` and then prints its peak memory use (VmHWM, which the kernel resets on exec)."""

import json
import re
import sys
from pathlib import Path

from holdfast.cli import main

code = main(["backup", *sys.argv[1:]])
most = re.search("VmHWM:[^0-9]*([0-9]+)", Path("/proc/self/status").read_text())
print(json.dumps({"event": "MEMORY", "kib": int(most[1])}))
sys.exit(code)

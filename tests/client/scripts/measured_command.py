"""Runs the client's command, and prints its peak memory. ru_maxrss would include that of pytest."""

import re
import sys
from pathlib import Path

from holdfast_client.command import main

code = main()
print(re.search(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[1])
sys.exit(code)

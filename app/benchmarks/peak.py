"""Runs a command and writes its peak RSS in KiB to FILE: `python -IS peak.py FILE COMMAND...`.

This is a separate, minimal program because a child's peak RSS includes its parent's RSS when it was spawned.
"""

import os
import sys

child = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ)
_, status, usage = os.wait4(child, 0)
with open(sys.argv[1], "w") as out:  # noqa: PTH123  pathlib would double the size of this process
    out.write(str(usage.ru_maxrss))
sys.exit(os.waitstatus_to_exitcode(status) & 255)

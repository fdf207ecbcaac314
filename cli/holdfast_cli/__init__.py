"""The command line.

`bin/lab` and `bin/test` start before anything is installed, so they import only the standard library.

Every launcher imports this module first, and it exits on an unsupported Python. Keep its syntax valid for old versions.
"""

import os
import runpy
import sys
import warnings
from pathlib import Path

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

import supported_python

if supported_python.problem():
    sys.exit(
        f"{supported_python.problem()}. Install a supported version and start the command with it, for example: "
        f"{supported_python.COMMANDS[0]} {sys.argv[0]}"
    )

#: ansible-core 2.22 triggers this warning of cryptography 51 when it starts, before any plugin could filter it.
DSA_WARNING = "DSA is deprecated"
warnings.filterwarnings("ignore", DSA_WARNING)
if DSA_WARNING not in os.environ.get("PYTHONWARNINGS", ""):
    os.environ["PYTHONWARNINGS"] = f"{os.environ.get('PYTHONWARNINGS', '')},ignore:{DSA_WARNING}".lstrip(",")

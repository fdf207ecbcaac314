"""Makes this tree's packages importable, in a checkout and in the wheel alike.

Launchers and Ansible plugins are loaded by path, so each runs this file with `runpy.run_path`. Keep it working on
Python 3.8.
"""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
DIRECTORIES = [str(ROOT / name) for name in ("lib", "app/src", "cli", "plugins", "roles/_common/module_utils")]

# First in the path, so that another installed version of Holdfast is never mixed with this one.
sys.path[:] = dict.fromkeys(DIRECTORIES + sys.path)

if "ansible" in sys.modules:
    import supported_python

    supported_python.refuse_old_ansible()

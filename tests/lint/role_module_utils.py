"""Not a lint rule: puts the roles' module_utils on the import path, for the modules that ansible-lint's `args` rule
loads.
"""

from pathlib import Path

import ansible.module_utils

ansible.module_utils.__path__ += [
    str(path) for path in Path(__file__).resolve().parents[2].glob("roles/*/module_utils")
]

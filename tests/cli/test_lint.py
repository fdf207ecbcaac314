"""A new script is linted without being listed anywhere."""

import shutil
import subprocess
from pathlib import Path

import pytest
from holdfast_cli.dev import lint
from holdfast_ops import paths

MYPY_PLUGIN = "cli/holdfast_cli/dev/mypy_fields.py"
TYPED = """#!/usr/bin/env python3
from typing import TypedDict
Node = TypedDict("Node", {"port": int})
port = Node(port=1).get("port")
"""


@pytest.mark.parametrize(
    ("tool", "script", "fault", "codes"),
    [
        ("ruff", "#!/usr/bin/python3 -I\nprint(1)\n", "print(missing)\n", "F821"),
        ("ruff", "#!/usr/bin/python3\nimport os\n\nos.sync()\n", "os.system(input())\n", "S605"),
        ("mypy", TYPED, 'port = "one"\nNode(port=1).get("prot")\n', "[assignment] [typeddict-item]"),
        ("shellcheck", '#!/bin/sh\nls "$1"\n', "ls $1\n", "SC2086"),
    ],
    ids=["ruff", "security", "mypy", "shellcheck"],
)
def test_a_fault_in_a_new_script_without_extension_is_found(tool, script, fault, codes, tmp_path):
    for name in (".gitignore", "pyproject.toml", MYPY_PLUGIN):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(paths.ROOT / name, tmp_path / name)
    path = tmp_path / "roles/lamp/files/lamp-switch"
    path.parent.mkdir(parents=True)
    path.write_text(script)
    command = next(command for command in lint.commands(tmp_path) if Path(command[0]).name == tool)
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr

    path.write_text(script + fault)
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 1 and "lamp-switch" in done.stdout, done.stdout + done.stderr
    assert all(code in done.stdout for code in codes.split()), done.stdout

"""A new script is linted without being listed anywhere."""

import shutil
import subprocess
from pathlib import Path

import pytest
from holdfast_cli.dev import lint
from holdfast_ops import paths


@pytest.mark.parametrize(
    ("tool", "script", "fault", "code"),
    [
        ("ruff", "#!/usr/bin/python3 -I\nprint(1)\n", "print(missing)\n", "F821"),
        ("ruff", "#!/usr/bin/python3\nimport os\n\nos.sync()\n", "os.system(input())\n", "S605"),
        ("mypy", "#!/usr/bin/env python3\nport = 1\n", 'port = "one"\n', "[assignment]"),
        ("shellcheck", '#!/bin/sh\nls "$1"\n', "ls $1\n", "SC2086"),
    ],
    ids=["ruff", "security", "mypy", "shellcheck"],
)
def test_a_fault_in_a_new_script_without_extension_is_found(tool, script, fault, code, tmp_path):
    for name in (".gitignore", "pyproject.toml"):
        shutil.copy(paths.ROOT / name, tmp_path)
    path = tmp_path / "roles/lamp/files/lamp-switch"
    path.parent.mkdir(parents=True)
    path.write_text(script)
    command = next(command for command in lint.commands(tmp_path) if Path(command[0]).name == tool)
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr

    path.write_text(script + fault)
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 1 and "lamp-switch" in done.stdout and code in done.stdout, done.stdout + done.stderr

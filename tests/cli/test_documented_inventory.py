"""docs/deploy.md shows the inventory that its `init` command writes."""

import os
import re
import subprocess

from tests.support import ROOT
from tests.support.missing_programs import require
from tests.support.programs import succeeded


def test_the_documented_command_writes_the_documented_inventory(tmp_path):
    require("ssh-keygen")
    page = (ROOT / "docs/deploy.md").read_text()
    [command] = re.findall(r"(?m)^\$ (holdfast-deploy init (?:.*\\\n)*.*)", page)
    [shown] = re.findall(r"(?s)```yaml\n(.*?)```", page)
    (tmp_path / ".ssh").mkdir()
    succeeded(
        subprocess.run(
            ["sh", "-ec", f"ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; {command}"],
            cwd=tmp_path,
            env=os.environ | {"HOME": str(tmp_path), "PATH": f"{ROOT}/bin:{os.environ['PATH']}"},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
        )
    )
    # The page is for an installed Holdfast, whose command has no directory.
    assert (tmp_path / "prod/hosts.yml").read_text().replace("bin/holdfast-deploy", "holdfast-deploy") == shown

"""Runs bin/quickstart in a copy of the files that it needs."""

import os
import subprocess


def quickstart(app, failing=""):
    env = {"PATH": f"{app}:{os.environ['PATH']}", "FAILING": failing}
    return subprocess.run([app.parent / "bin/quickstart"], env=env, capture_output=True, text=True)

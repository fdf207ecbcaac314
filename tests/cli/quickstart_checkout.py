"""Runs bin/quickstart in a copy of the files that it needs."""

import os
import subprocess

from tests.support.stubs import Reply, Stub

STEPS = (
    "ps",
    "compose version",
    "buildx version",
    "buildx build *",
    "compose --file * build *",
    "compose --file * up *",
)


def quickstart(app, failing=None, observe=lambda call: None):
    """Docker fails the calls that have the argument `failing`, and passes each call to `observe`."""
    Stub(app / "docker", {"*": observe} | dict.fromkeys(STEPS, lambda call: Reply(code=int(failing in call.args))))
    env = {"PATH": f"{app}:{os.environ['PATH']}"}
    return subprocess.run([app.parent / "bin/quickstart"], env=env, capture_output=True, text=True)

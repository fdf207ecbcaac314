"""`holdfast region open`, killed after MOVES guard changes: ``python interrupted_opening.py region open ...``."""

import os
import signal
import sys
from typing import Any

from holdfast import cli
from holdfast.nodes.poll import RegionNodes

uncut = RegionNodes.move
left = int(os.environ["MOVES"])


def move(self: RegionNodes, *given: Any, **more: Any) -> str:
    global left
    problem = uncut(self, *given, **more)
    left -= 1
    if not left:
        os.kill(os.getpid(), signal.SIGKILL)
    return problem


RegionNodes.move = move  # type: ignore[method-assign]

if __name__ == "__main__":
    sys.exit(cli.main(sys.argv[1:]))

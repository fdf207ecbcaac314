"""Runs `holdfast` with one pause of PAUSE_SEC between polling the regions and changing a guard.

Usage: ``python paused_move.py replicate``. It logs the pause on standard output unless EVENTS=no.
"""

import json
import os
import sys
import time
from typing import Any

from holdfast import cli
from holdfast.nodes.poll import RegionNodes

unpaused = RegionNodes.move
pauses = [float(os.environ["PAUSE_SEC"])]


def emit(event: str) -> None:
    if os.environ.get("EVENTS") != "no":
        sys.stdout.write(json.dumps({"event": event}) + "\n")
        sys.stdout.flush()


def move(self: RegionNodes, *arguments: Any, **more: Any) -> str:
    if pauses:
        emit("PAUSED")
        time.sleep(pauses.pop())
        emit("GOES_ON")
    return unpaused(self, *arguments, **more)


RegionNodes.move = move  # type: ignore[method-assign]

if __name__ == "__main__":
    sys.exit(cli.main(sys.argv[1:]))

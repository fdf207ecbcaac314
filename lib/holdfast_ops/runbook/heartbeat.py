"""Shows that a drill is still running.

Role `monitoring` renews the drill's silences only while this file stays fresh.
"""

import contextlib
import os
import threading
import time
from pathlib import Path

FILE, PERIOD_SECONDS = ".heartbeat", 5


def start(run: Path) -> None:
    def beat() -> None:
        with contextlib.suppress(OSError):
            while True:
                time.sleep(PERIOD_SECONDS)
                os.utime(run / FILE)

    (run / FILE).touch()
    threading.Thread(target=beat, daemon=True).start()


def stop(run: Path) -> None:
    with contextlib.suppress(OSError):
        (run / FILE).unlink()

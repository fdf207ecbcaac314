"""A server whose workers pause at the given stage of startup. With `fails`, they then raise."""

import os
import sys
import time

from holdfast import settings
from holdfast.server import worker


class Slow(worker.Server):
    def load(self):
        if sys.argv[1] in ("load", "fails"):
            print("SLOW", flush=True)
            time.sleep(3)
        if sys.argv[1] == "fails":
            raise OSError("it cannot start")
        return super().load()


class SlowWorker(worker.Worker):
    def patch(self):
        if sys.argv[1] == "patch":
            print("SLOW", flush=True)
            time.sleep(3)
        super().patch()


worker.Worker = SlowWorker
worker.run(settings.load(os.environ), Slow)

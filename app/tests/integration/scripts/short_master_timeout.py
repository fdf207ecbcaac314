"""Runs the server with a short worker timeout. Arguments: the kind of output (`plain` blocks), and the seconds."""

import functools
import os
import sys

from holdfast import settings
from holdfast.server import worker
from holdfast.telemetry import output

if sys.argv[1] == "plain":
    output.sender = lambda fd: functools.partial(os.write, fd)


class Impatient(worker.Server):
    def load_config(self):
        super().load_config()
        self.cfg.set("timeout", int(sys.argv[2]))


worker.run(settings.load(os.environ), Impatient)

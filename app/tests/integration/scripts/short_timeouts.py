"""Runs the server with its request and keep-alive timeouts shortened from 30 s and 75 s."""

import os

from holdfast import settings
from holdfast.server import worker

worker.KEEPALIVE_SEC, worker.REQUEST_SEC, worker.SWEEP_SEC = 2, 1, 0.1
worker.run(settings.load(os.environ))

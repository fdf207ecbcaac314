"""Runs the server without its limit on reading rejected bodies, for the negative control."""

import os

from holdfast import settings
from holdfast.server import bodies, worker

bounded, bodies.DISCARD_SEC = bodies.discard, None
bodies.discard = lambda body, _most: bounded(body, float("inf"))
worker.run(settings.load(os.environ))

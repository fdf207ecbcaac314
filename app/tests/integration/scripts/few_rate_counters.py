"""Runs the server with room for only 20 rate limit counters, to force evictions."""

import os

from holdfast import settings
from holdfast.server import rate_counts, worker

rate_counts.MAX_KEPT = 20
worker.run(settings.load(os.environ))

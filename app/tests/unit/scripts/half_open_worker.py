"""Publishes a half-open circuit breaker in the given directory, as another worker would, and stays alive."""

import sys
import time
from pathlib import Path

from holdfast.server.shared_state import SharedState

SharedState(Path(sys.argv[1])).publish({"nodes": {"a": {"state": "HALF_OPEN", "last_failure": "timeout"}}})
print("there", flush=True)
time.sleep(60)

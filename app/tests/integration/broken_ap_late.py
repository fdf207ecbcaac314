"""The service without effective AP write deadlines: ``python broken_ap_late.py serve``.

With LATEST=none the deadline is unknown, as before the first clock reading. Otherwise it never expires, as a negative
control.
"""

from __future__ import annotations

import os
import sys

from holdfast import cli
from holdfast.ap import service
from holdfast.ap.clock_watch import ClockWatch

NEVER_MS = 1 << 52

if __name__ == "__main__":
    latest = None if os.environ.get("LATEST") == "none" else NEVER_MS
    ClockWatch.latest = lambda _self, _node, _until: latest  # type: ignore[method-assign]
    service._outlast = lambda *_: service.ZERO
    sys.exit(cli.main(sys.argv[1:]))

"""`replicate` with its periodic poll of idle zones effectively disabled: ``python rare_beats.py replicate``."""

from __future__ import annotations

import sys

from holdfast import cli
from holdfast.ap import puller

if __name__ == "__main__":
    puller.BEAT_MS = 365 * 86_400_000
    sys.exit(cli.main(sys.argv[1:]))

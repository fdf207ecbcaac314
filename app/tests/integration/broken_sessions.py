"""Negative control: a `holdfast` that claims read-your-writes for every known session."""

from holdfast.ap import service
from holdfast.cli import main

service.unmet = lambda *_positions: set()

if __name__ == "__main__":
    raise SystemExit(main())

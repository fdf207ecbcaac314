"""Negative control: `holdfast` whose lease never ends."""

from holdfast.cli import main
from holdfast.region import lease

lease.LEASE_SEC = float("inf")

if __name__ == "__main__":
    raise SystemExit(main())

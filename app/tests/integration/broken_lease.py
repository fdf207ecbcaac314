"""Negative control for automatic failover: `holdfast` with a serving lease that never expires."""

from holdfast.cli import main
from holdfast.region import lease

lease.LEASE_SEC = float("inf")

if __name__ == "__main__":
    raise SystemExit(main())

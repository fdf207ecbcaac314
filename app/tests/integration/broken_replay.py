"""Negative control: `holdfast` whose replay takes every key for untouched."""

from holdfast.cli import main
from holdfast.region import replay

replay.classify = lambda _line, _present, _epoch: None

if __name__ == "__main__":
    raise SystemExit(main())

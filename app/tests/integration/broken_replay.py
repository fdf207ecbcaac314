"""Negative control: a `holdfast` whose replay treats every key as unchanged."""

from holdfast.cli import main
from holdfast.region import replay

replay.classify = lambda _line, _present, _epoch: None

if __name__ == "__main__":
    raise SystemExit(main())

"""Negative control: `holdfast` that treats promoted nodes as settled, so that every read needs only a majority."""

from holdfast.cli import main
from holdfast.cp import service

service.unsettled = lambda _voters: 0

if __name__ == "__main__":
    raise SystemExit(main())

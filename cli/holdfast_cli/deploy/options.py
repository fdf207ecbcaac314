"""An argument parser that drops no repeated option in silence."""

import argparse
import sys
from typing import Any


class Parser(argparse.ArgumentParser):
    """Warns if an option that takes one value gets two. The last still wins: scripts override options that way."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.register("action", None, _Single)


class _Single(argparse.Action):
    def __call__(self, parser: Any, namespace: Any, values: Any, option_string: str | None = None) -> None:
        if option_string and getattr(namespace, self.dest) not in (self.default, values):
            print(f"WARNING: {option_string} was given more than once. Only the last one counts.", file=sys.stderr)
        setattr(namespace, self.dest, values)


class CommaList(argparse.Action):
    """For an option that takes a list with commas. Repeating the option extends the list."""

    def __call__(self, parser: Any, namespace: Any, values: Any, option_string: str | None = None) -> None:
        earlier = getattr(namespace, self.dest)
        setattr(namespace, self.dest, values if earlier in (None, values) else f"{earlier},{values}")

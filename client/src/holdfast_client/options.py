"""The argument parser of every command. It drops no repeated option in silence.

An option that can add up declares `action="append"`. Of any other, the last value still wins, because released scripts
override options that way, but with a warning. The warning shows no value, which may be a secret.
"""

import argparse
import sys
from typing import Any


class Parser(argparse.ArgumentParser):
    """Its groups and subcommands follow the same rule."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        for name in (None, "store"):
            self.register("action", name, _Single)


class _Single(argparse.Action):
    #: The namespace in which the option was last set. Its value there cannot tell, because it may equal the default.
    _set_in: object = None

    def __call__(self, _parser: Any, namespace: Any, values: Any, option_string: str | None = None) -> None:
        if option_string and self._set_in is namespace and getattr(namespace, self.dest) != values:
            sys.stderr.write(f"WARNING: {option_string} was given more than once. Only the last one counts.\n")
        self._set_in = namespace
        setattr(namespace, self.dest, values)

"""Defaults with too much logic for Jinja. `lookup('derived', NAME)` calls the function NAME with a host's variables.

An inventory can override any variable, so a function reads another's result as a variable instead of calling it. It
also names every variable that it reads in its own body, where ignored/catalog.py looks for them.
"""

import inspect
from collections.abc import Callable

from . import advice, certificates, firewall, monitoring, upkeep, witness
from .variables import Variables

FUNCTIONS: dict[str, Callable[[Variables], object]] = {
    name: function
    for module in (advice, certificates, firewall, monitoring, upkeep, witness)
    for name, function in inspect.getmembers(module, inspect.isfunction)
    if function.__module__ == module.__name__
}

"""Gives a restorable region a history to go back to."""

from __future__ import annotations

from tests.support.service.cluster import App
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import NAMES
from tests.support.waiting import wait_for


def start(east: Restorable) -> tuple[App, App]:
    """Start both modes in zone 1 and replicators in all zones, and take a first backup."""
    for name in NAMES:
        east.run("replicate", "ap", name)
    cp, ap = east.run("serve", "cp"), east.run("serve", "ap")
    wait_for("both serve", lambda: cp.ready() and ap.ready())
    east.collect()  # restore points exist from here on
    return cp, ap


def everywhere(east: Restorable, key: str, value: str) -> None:
    wait_for(
        f"{key} is on all nodes", lambda: all(n.client().hget(key, "v") == value.encode() for n in east.nodes.values())
    )


def first_and_second(east: Restorable, cp: App, ap: App) -> tuple[int, dict[str, str]]:
    """Write "first", and two seconds later "second".

    Return a restore point between the writes, and the version of the second write in each mode.
    """
    for app in (cp, ap):
        for key in ("k", "deleted"):
            assert app.write(key, "first").status == 200
    for key in ("ap:k", "ap:deleted", "cp:k", "cp:deleted"):
        everywhere(east, key, "first")
    between = east.moment_between()
    versions = {}
    for app, mode in ((cp, "cp"), (ap, "ap")):
        versions[mode] = app.write("k", "second").json["version"]
        assert app.write("new", "second").status == 200
        assert app.delete("deleted").status == 200
    everywhere(east, "ap:k", "second")
    everywhere(east, "ap:new", "second")
    everywhere(east, "cp:new", "second")
    return between, versions

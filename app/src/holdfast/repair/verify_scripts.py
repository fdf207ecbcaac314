"""Encodes the requests of repair/verify_steps.py for the verify_*.lua scripts, and parses their replies."""

from __future__ import annotations

from typing import Any

from ..nodes import joins, scripts
from . import verify_steps as steps
from .verify_steps import PAGE_KEYS, Entry, Found, VerifyStep

#: The size limit of one read, which keeps it from blocking a node for over a few milliseconds.
READ_BYTES = 512 * 1024
#: Damaged fields can hold any bytes, which this encoding preserves.
_RAW = "latin-1"


def verify_command(step: VerifyStep) -> tuple[scripts.Script, list[Any]]:
    """Return the script, and its arguments after the guard's."""
    match step:
        case steps.Claim():
            return scripts.VERIFY_CLAIM, [step.run_id, step.holder]
        case steps.Mark():
            joined = joins.encode(step.joined, step.guard.incarnation)
            return scripts.VERIFY_MARK, [step.run_id, step.region_epoch, step.membership_epoch, step.trust, joined]
        case steps.ReportDamage():
            return scripts.VERIFY_REPORT, []
        case steps.ListKeys():
            return scripts.VERIFY_KEYS, [step.run_id, step.cursor, step.count]
        case steps.FindMissing():
            return scripts.VERIFY_MISSING, step.keys
        case steps.ReadEntries():
            return scripts.VERIFY_READ, [READ_BYTES, int(step.digests), *step.keys]
        case steps.ResetFloor():
            return scripts.VERIFY_FLOOR, [step.run_id, step.floor, step.batch]
        case steps.RepairIndex():
            return scripts.VERIFY_INDEX, [step.run_id, step.cursor, PAGE_KEYS, int(step.prune)]
        case steps.Overwrite():
            args: list[Any] = [step.run_id, int(step.keep_room)]
            for key, seen, new in step.rows:
                args += [key, seen.encode(_RAW), new.tag.encode(_RAW), new.kind.encode(_RAW), new.value, new.promise]
            return scripts.VERIFY_REPLACE, args


def verify_reply(step: VerifyStep, fields: list[Any]) -> Found:
    """Parse a script's reply after its leading OK."""
    if isinstance(step, steps.ListKeys | steps.RepairIndex):
        return Found(fields[1], fields[0].decode())
    if isinstance(step, steps.ReadEntries) and not step.digests:
        return Found([Entry(t.decode(_RAW), k.decode(_RAW), v, p.decode(_RAW)) for t, k, v, p in fields[0]])
    return Found(fields[0] if fields else [])

#!/usr/bin/python
"""Checks that a node can be restarted: the other nodes' guards must show a majority of confirmed voters.

A node votes if its guard state is member or promoted, its region and membership epochs match the others', and it has
been confirmed since its last start. Confirmation takes a few seconds after a restart, so the module waits. It also
waits until the other nodes' data is verified, and for longer while that is running. Earlier releases verify nothing, so
an unverified node that still votes when the time is up does not prevent the restart. Where there is no quorum anyway
(new nodes, a fenced region), a restart costs nothing and the others only have to be reachable. Read-only. All nodes are
queried in parallel from the container of the node to be restarted.

Returns:
    voting (list): The other nodes that vote; empty if there is no quorum anyway.
"""

from __future__ import annotations

import subprocess
import time
from collections import Counter
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "node": {"type": "str", "required": True},  # the node to be restarted
    "others": {"type": "list", "elements": "dict", "required": True},  # the region's other nodes: name, address, port
    # whether restarted nodes need confirmation (true with two regions)
    "confirmed": {"type": "bool", "required": True},
    "seconds": {"type": "float", "default": 30.0},  # how long to wait
    "voting_states": {"type": "list", "elements": "str"},  # set by the action plugin
    "majority": {"type": "int"},  # set by the action plugin
}

#: The longest wait for running verifications.
VERIFICATION_SECONDS = 3600

READ_GUARD = """
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'confirmed')
for i = 1, 6 do if not g[i] then g[i] = '' end end
g[7] = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
local v = redis.call('HMGET', KEYS[1], 'verified', 'verifier')
local lease = tonumber(string.match(v[2] or '', '^' .. g[7] .. ' %S+ (%d+)$') or '0')
g[8] = 'done'
if g[1] == 'member' and v[1] and v[1] ~= g[7] then g[8] = 'due' end
if lease > 1000 * tonumber(redis.call('TIME')[1]) then g[8] = 'running' end
return table.concat(g, ' ')
"""


class Said(NamedTuple):
    """A node's guard fields, which are empty if it has no guard, and its Redis run ID."""

    state: str
    region: str
    node: str
    region_epoch: str
    membership_epoch: str
    confirmed: str
    run_id: str
    verification: str = "done"  # or "due" or "running"


class Verdict(NamedTuple):
    """``why`` is the reason not to restart the node, or empty. ``voting`` lists the other nodes that vote."""

    why: str
    voting: list[str]


def read(answer: str) -> Said | None:
    fields = answer.strip("\n").split(" ")
    return Said(*fields) if len(fields) == len(Said._fields) and fields[-1] else None


def judge(node: str, guards: Mapping[str, Said | None], confirmed: bool, states: list[str], needed: int) -> Verdict:
    """Decides whether ``node`` can be restarted without losing quorum.

    ``guards`` has an entry for every node of the region, including ``node``. None means unreachable. Quorum is
    ``needed`` nodes in one of the voting ``states``.
    """
    votes = {name: one for name, one in guards.items() if one and one.state in states and one.node == name}
    top, count = max(
        Counter((one.region, one.region_epoch) for one in votes.values()).items(),
        key=lambda i: i[1],
        default=(("", ""), 0),
    )
    superseded = any(
        one.region == top[0] and _number(one.region_epoch) > _number(top[1]) for one in guards.values() if one
    )
    if count < needed or superseded:  # there is no quorum even with this node
        unreachable = [name for name, one in guards.items() if one is None and name != node]
        enough = len(guards) - 1 - len(unreachable) >= needed
        return Verdict("" if enough else "; ".join(f"{name} is unreachable" for name in unreachable), [])
    eligible = {n: one for n, one in votes.items() if n != node and (one.region, one.region_epoch) == top}
    eligible = {n: one for n, one in eligible.items() if not confirmed or one.confirmed in (one.run_id, "")}
    # While the membership epoch is being raised, nobody votes until it is the same on a majority.
    epochs = Counter(one.membership_epoch for one in eligible.values())
    voting = [n for n, one in eligible.items() if one.membership_epoch == max(epochs, key=lambda epoch: epochs[epoch])]
    if len(voting) >= needed:
        return Verdict("", voting)
    return Verdict(
        "; ".join(
            _why_not(n, one, top, n in eligible, states) for n, one in guards.items() if n not in (node, *voting)
        ),
        voting,
    )


def _number(text: str) -> int:
    return int(text) if text.isdecimal() else 0


def _why_not(name: str, guard: Said | None, top: tuple[str, str], eligible: bool, states: list[str]) -> str:
    if guard is None:
        return f"{name} is unreachable"
    if not guard.state:
        return f"{name} has no guard"
    if guard.node != name or guard.region != top[0]:
        return f"{name} identifies as {guard.node} of region {guard.region}"
    if guard.state not in states:
        return f"{name} does not vote: it is {guard.state}"
    if guard.region_epoch != top[1]:
        return f"{name} is at region epoch {guard.region_epoch}, the others at {top[1]}"
    if eligible and guard.verification != "done":
        return f"{name} has restarted and is not verified yet"
    if eligible:
        return f"{name} is at membership epoch {guard.membership_epoch}, unlike the others"
    return f"{name} has restarted and is not confirmed yet"


def read_guard(through: str, where: list[str]) -> Said | None:
    """Reads one node's guard from the container ``through``. Returns None on any failure."""
    command = [
        "docker",
        "exec",
        through,
        "timeout",
        "3",
        "redis-cli",
        "-e",
        "--raw",
        *where,
        "eval",
        READ_GUARD,
        "1",
        "holdfast:guard",
    ]
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=10)
    except subprocess.TimeoutExpired:
        return None
    return read(done.stdout) if done.returncode == 0 else None


def read_guards(node: str, others: list[dict[str, str]]) -> dict[str, Said | None]:
    where: dict[str, list[str]] = {node: []} | {
        other["name"]: ["-h", other["address"], "-p", str(other["port"])] for other in others
    }
    with ThreadPoolExecutor(max_workers=min(16, len(where))) as pool:
        return dict(zip(where, pool.map(lambda options: read_guard(node, options), where.values()), strict=True))


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    p = module.params
    rule = p["confirmed"], p["voting_states"], p["majority"]
    started = time.monotonic()
    end = started + p["seconds"]
    while True:
        guards = read_guards(p["node"], p["others"])
        verdict = judge(p["node"], guards, *rule)
        verifications = {one.verification for name, one in guards.items() if one and name != p["node"]}
        if "running" in verifications:
            end = min(time.monotonic(), started + VERIFICATION_SECONDS) + p["seconds"]
        if not (verdict.why or (verdict.voting and verifications != {"done"})) or time.monotonic() >= end:
            break
        time.sleep(1)
    if verdict.why:
        module.fail_json(
            msg=(
                f"{p['node']} was not restarted because the region would lose quorum: {verdict.why}. "
                "Recover those nodes first: `holdfast region status` on a host shows each node's state, "
                "`holdfast repair --all` repairs recovering nodes, "
                "and any running app instance confirms restarted nodes."
            )
        )
    module.exit_json(changed=False, voting=verdict.voting)


if __name__ == "__main__":
    main()

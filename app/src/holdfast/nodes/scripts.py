"""The Lua scripts: loaded from ``lua/*.lua`` at import, with the parts they include, and their SHA-1."""

from __future__ import annotations

import hashlib
import re
from dataclasses import dataclass
from pathlib import Path

_DIRECTORY = Path(__file__).with_name("lua")
_INCLUDE = re.compile(r"^-- include (\w+)\n", re.M)
_SHEBANG = re.compile(r"\A#!.*\n")


@dataclass(frozen=True, slots=True)
class Script:
    name: str
    source: bytes
    sha: bytes


def _read(name: str, included: set[str]) -> str:
    """Read a Lua file and expand its includes, each at most once.

    Included files lose their shebang line, so only the outermost script's flags apply.
    """
    if name in included:
        return ""
    included.add(name)
    text = (_DIRECTORY / f"{name}.lua").read_text(encoding="utf-8")
    return _INCLUDE.sub(lambda m: _SHEBANG.sub("", _read(m[1], included)), text)


def load(name: str) -> Script:
    """The script ``lua/<name>.lua`` with each line ``-- include x`` replaced by ``lua/x.lua``."""
    source = _read(name, set()).encode()
    return Script(name, source, hashlib.sha1(source, usedforsecurity=False).hexdigest().encode())


GUARD_READ = load("guard_read")
GUARD_RECORD = load("guard_record")
CP_QUERY = load("cp_query")
CP_STORE = load("cp_store")
CP_STORE_RESERVE = load("cp_store_reserve")
CP_PREPARE = load("cp_prepare")
CP_PREPARE_IF = load("cp_prepare_if")
CP_LIST = load("cp_list")
CP_HINT = load("cp_hint")
CP_COLLECT_SCAN = load("cp_collect_scan")
CP_COLLECT_LOCK = load("cp_collect_lock")
CP_COLLECT_HELD = load("cp_collect_held")
CP_COLLECT_DROP = load("cp_collect_drop")
AP_WRITE = load("ap_write")
AP_DELETE = load("ap_delete")
AP_READ = load("ap_read")
AP_LIST = load("ap_list")
AP_STATUS = load("ap_status")
AP_PULL = load("ap_pull")
AP_SCAN = load("ap_scan")
AP_PARKED = load("ap_parked")
AP_APPLY = load("ap_apply")
AP_REPLAY = load("ap_replay")
AP_DIGEST = load("ap_digest")
AP_DIGEST_PUT = load("ap_digest_put")
AP_DIGEST_GET = load("ap_digest_get")
AP_SOME = load("ap_some")
AP_FUTURE = load("ap_future")
AP_RESTAMP = load("ap_restamp")
AP_UNPARK = load("ap_unpark")
AP_TRIM = load("ap_trim")
AP_MARKS = load("ap_marks")
AP_COLLECT_SCAN = load("ap_collect_scan")
AP_COLLECT_LOOK = load("ap_collect_look")
AP_COLLECT_MARK = load("ap_collect_mark")
AP_COLLECT_DROP = load("ap_collect_drop")
CLOCK_READ = load("clock_read")
HORIZON_READ = load("horizon_read")
HORIZON_RECORD = load("horizon_record")
INDEX_BUILD = load("index_build")
LEASE = load("lease")
LIMIT_COUNT = load("limit_count")
SESSION_READ = load("session_read")
BOOTSTRAP_STAMP = load("bootstrap_stamp")
REGION_MOVE = load("region_move")
REGION_POLL = load("region_poll")
REGION_VOTE = load("region_vote")
REGION_HEARTBEAT = load("region_heartbeat")
REGION_LEASE_REPORT = load("region_lease_report")
REGION_SWITCH = load("region_switch")
WITNESS_POLL = load("witness_poll")
WITNESS_SWAP = load("witness_swap")
REGION_COMPARE_PAGE = load("region_compare_page")
REGION_COMPARE_SOME = load("region_compare_some")
REPAIR_FLOOR = load("repair_floor")
REPAIR_LOOK = load("repair_look")
REPAIR_MOVE = load("repair_move")
REPAIR_PAGE = load("repair_page")
REPAIR_OLDER = load("repair_older")
REPAIR_FETCH = load("repair_fetch")
REPAIR_MERGE = load("repair_merge")
REPAIR_PROMISES = load("repair_promises")
REPAIR_AP_PURGE = load("repair_ap_purge")
REPAIR_AP_MARKS = load("repair_ap_marks")
VERIFY_CLAIM = load("verify_claim")
VERIFY_MARK = load("verify_mark")
VERIFY_REPORT = load("verify_report")
VERIFY_KEYS = load("verify_keys")
VERIFY_MISSING = load("verify_missing")
VERIFY_READ = load("verify_read")
VERIFY_REPLACE = load("verify_replace")
VERIFY_FLOOR = load("verify_floor")
VERIFY_INDEX = load("verify_index")

# Every key Holdfast uses except the index (lua/_index.lua). The ACL of the user `service` allows no others.
GUARD = "holdfast:guard"
OUTBOX = "holdfast:outbox"
AP_STATE = "holdfast:ap"
PEERS = "holdfast:peers"
PARKED = "holdfast:parked"
DIGESTS = "holdfast:digest"
LEASE_KEY = "holdfast:lease"
COLLECTOR_KEY = "holdfast:collector"
CP_STATE = "holdfast:cp"
HEARTBEAT = "holdfast:heartbeat"
#: The witness's only key. Nodes do not have it.
WITNESS = "holdfast:witness"


def cp_key(key: str) -> str:
    return f"cp:{key}"


def cp_keys(key: str) -> list[str]:
    """The KEYS of cp_query and cp_store for one register."""
    return [GUARD, CP_STATE, cp_key(key)]


def ap_key(key: str) -> str:
    return f"ap:{key}"


def limit_key(counter: str) -> str:
    """The Redis key that counts one client's requests in one rate limit window."""
    return f"holdfast:limit:{counter}"


def session_key(identity: str) -> str:
    """The Redis key of a session's record, which is stored on the session's home node."""
    return f"holdfast:session:{identity}"

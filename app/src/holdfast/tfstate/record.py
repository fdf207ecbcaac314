"""A state and its lock as one CP value, and the changes that the protocol allows. Pure.

The value is MAGIC, a line of JSON, and the compressed state. It changes only by compare-and-set, so checking the lock
and saving the state are one atomic step: a holder that was force-unlocked cannot overwrite its successor.
Clients repeat a request whose reply was lost, so every change is idempotent.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from dataclasses import dataclass, replace

from ..errors import BadRequest, BadValue, Conflict, Locked

#: The prefix of every stored record. It is invalid UTF-8, so no text value starts with it.
MAGIC = b"\xffholdfast-tfstate 1\n"
MAX_LOCK_BYTES = 3072
#: The part of a value that is reserved for everything but the state.
HEADER_BYTES = 4096
LOCK_FIELDS = ("ID", "Operation", "Info", "Who", "Version", "Created", "Path")
_RFC_3339 = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", re.ASCII)

Lock = dict[str, str]


@dataclass(frozen=True, slots=True)
class Record:
    """A compressed state and its lock.

    ``size`` is the uncompressed size, or 0 if there is no state. ``serial`` is the serial number of the last state
    saved under this lock.
    """

    compressed: bytes = b""
    size: int = 0
    lock: Lock | None = None
    serial: int = 0

    @staticmethod
    def decode(value: bytes) -> Record:
        """Parse a stored value. Raises BadValue if it is not a record."""
        if value.startswith(MAGIC):
            with suppress(ValueError, RecursionError):
                end = value.index(b"\n", len(MAGIC), HEADER_BYTES)
                match json.loads(value[len(MAGIC) : end]):
                    case {"size": int(size), "lock": None | {"ID": str()} as lock, "serial": int(serial)}:
                        if (size > 0) == (len(value) > end + 1):
                            return Record(value[end + 1 :], size, lock, serial)
        raise BadValue("this key holds something other than a state: use another key, or delete it through /v1/kv")

    def encode(self) -> bytes | None:
        """Return the value to store, or None if there is neither a state nor a lock and the key should be deleted."""
        if not self.compressed and self.lock is None:
            return None
        header = json.dumps({"size": self.size, "lock": self.lock, "serial": self.serial})
        return b"%b%b\n%b" % (MAGIC, header.encode(), self.compressed)

    def locked(self, lock: Lock) -> Record:
        """Return this record with ``lock`` held. Raises Locked if it is locked under another ID."""
        if self.lock is None:
            return replace(self, lock=lock)
        if self.lock["ID"] != lock["ID"]:
            error = Locked(self._holder())
            error.details = self.lock  # clients read the holder from the top level of the body
            raise error
        return self

    def unlocked(self, lock_id: str | None = None) -> Record:
        """Return this record without its lock. Raises Conflict if ``lock_id`` is given and is not the holder's."""
        if self.lock is not None and lock_id is not None:
            self._require_holder(lock_id)
        return Record(self.compressed, self.size)

    def released(self, lock: Lock) -> Record:
        """Return this record after an unlock request with this lock data. Raises Conflict.

        A run sends its "Who", and repeats the request if the reply is lost. Another run may hold the lock by then, and
        an error would advise the user to force-unlock that one. A force-unlock has no "Who", and fails on a wrong ID.
        """
        if lock.get("Who") and not self.is_held_by(lock):
            return self
        return self.unlocked(lock["ID"])

    def is_held_by(self, lock: Lock) -> bool:
        return self.lock is not None and self.lock["ID"] == lock["ID"]

    def saved(self, state: Record, lock_id: str | None) -> Record:
        """Return this record with a new state. Raises Conflict for a wrong ``lock_id`` or an older serial."""
        self._require_holder(lock_id)
        # Reject an older serial: a save that timed out can arrive after its retry, and even after the run's next save.
        if state.serial < self.serial:
            raise Conflict(f"serial {self.serial} was already saved under this lock: unlock before saving an older one")
        return replace(state, lock=self.lock) if self.lock else state.unlocked()

    def deleted(self) -> Record:
        """Return an empty record. Raises Conflict if the state is locked."""
        self._require_holder(None)
        return Record()

    def _require_holder(self, lock_id: str | None) -> None:
        if lock_id != (self.lock["ID"] if self.lock else None):
            raise Conflict(self._holder())

    def _holder(self) -> str:
        if self.lock is None:
            return "this lock is no longer held, so the state may have changed: lock and read it again"
        return f"the state is locked with ID {self.lock['ID']!r}: wait for that run, or force-unlock it if it has ended"


def parse_lock(body: bytes) -> Lock:
    """Parse a LOCK or UNLOCK body, keeping only the fields that clients display about a lock. Raises BadRequest."""
    with suppress(ValueError, RecursionError):
        if len(body) <= MAX_LOCK_BYTES and isinstance(given := json.loads(body), dict):
            lock = {name: given[name] for name in LOCK_FIELDS if name in given}
            if (
                lock.get("ID")
                and all(isinstance(value, str) for value in lock.values())
                and ("Created" not in lock or _RFC_3339.fullmatch(lock["Created"]))
                and len(json.dumps(lock)) <= MAX_LOCK_BYTES
            ):
                return lock
    raise BadRequest(
        f"malformed lock data: send a JSON object of strings, at most {MAX_LOCK_BYTES} bytes long, "
        'with an "ID" and, optionally, an RFC 3339 time as "Created"'
    )

"""The gate between a runbook's plays: a play starts only if all earlier plays passed.

Ansible does not guarantee this. After hosts fail, it still starts the next play if that play has other hosts. With
`any_errors_fatal` it also counts an unreachable host twice, and then fails to notice that no host is left.
"""

import re

from ansible_patches.runbook_gate import Decision, Outcome

#: Parses a play's name into its phase number and title: "5 Switch: DNS" gives 5 and "Switch".
PHASE = re.compile(r"(\d+)\.? ([^\s:][^:]*)(?::.*)?")
OPEN, PREFLIGHT, CONFIRM, PREPARE, SWITCH, VERIFY, RELEASE, CLOSE = range(1, 9)


def phase_number(play: str) -> int:
    """The phase in a play's name, or 0."""
    phase = PHASE.fullmatch(play.strip())
    return int(phase[1]) if phase else 0


class Gate:
    def __init__(self) -> None:
        self._shut = False
        #: Plays before this phase are skipped without failing. It is past CLOSE once the run has closed.
        self.skip_to = 0

    def skips(self, play: str) -> bool:
        return self.skip_to > CLOSE or phase_number(play) < self.skip_to

    def admit(self, play: str) -> Decision:
        if self._shut:
            return "stop"
        if self.skips(play):
            return "skip"
        self._shut, self.skip_to = True, 0  # fail closed: only `passed` opens the gate again
        return "run"

    def passed(self, outcome: Outcome, phase: int | None) -> bool:
        """Whether the run may continue.

        Phases 1 Open and 8 Close tolerate unreachable hosts, unless the play needs all of them.
        """
        tolerated = phase in (OPEN, CLOSE) and outcome.left and not outcome.aborted
        self._shut = bool(outcome.failed or (outcome.lost and not tolerated))
        return not self._shut

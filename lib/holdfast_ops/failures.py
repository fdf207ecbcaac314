"""Diagnoses a failed program from its exit status and output, without guessing from the step that ran it."""

import os
import re
import shlex
import signal
import sys

from . import paths

AGAIN = "then run the same command again"
UNKNOWN = f"fix that error, {AGAIN}"
# Matches permission errors, except ssh's messages about a refused login.
DENIED = re.compile(r"permission denied(?! \(|, please)|operation not permitted|are you root|superuser privilege", re.I)
#: Maps error patterns to their fixes. The first match wins: a full disk or a bad certificate also makes a download
#: fail.
KNOWN = {
    "no space left|enough free space|quota exceeded": f"free disk space (df -h shows where), {AGAIN}",
    "read-only file system": f"make that file system writable, {AGAIN}",
    "could not get lock": f"wait for the other package manager to finish, {AGAIN}",
    "dpkg was interrupted": f"run sudo dpkg --configure -a, {AGAIN}",
    "is not valid yet": f"correct this machine's clock, {AGAIN}",
    "certificate.verif(y|ication).failed": (
        f"check the clock, and install your network's CA if it intercepts TLS, {AGAIN}"
    ),
    "cannot connect to the docker daemon": f"start Docker, {AGAIN}",
    "could not resolve|failure resolving|failure in name resolution|name or service not known|connection "
    "(refused|timed out)|network is unreachable|no route to host": (
        f"check that this machine reaches that server (DNS, proxy, firewall), {AGAIN}"
    ),
    # An unreachable mirror may show up only as this error, because apt-get update exits with 0 even if it reaches no
    # mirror.
    "unable to locate package|no installation candidate": (
        f"check this machine's package sources with sudo apt-get update, {AGAIN}"
    ),
}
ERROR_LINE = re.compile(r"E: |\[?error\b|fatal: ", re.I)


def _permission_fix() -> str:
    """Suggest a fix for a permission error.

    Suggest sudo only for the lab and the tests: under sudo, a deployment would not find the operator's keys and vault
    password.
    """
    program = {"lab": paths.LAB, "test": "bin/test", "drills": "bin/drills"}.get(os.path.basename(sys.argv[0]))
    return (
        f"sudo {program} {shlex.join(sys.argv[1:])}".rstrip()
        if program
        else f"give your user access to that path, {AGAIN}"
    )


def explain(code: int, output: str, fix: str = UNKNOWN) -> tuple[str, str]:
    """Return (the output line that explains the failure, the suggested fix).

    `fix` is the fallback for an unrecognized failure.
    """
    if code < 0:
        reason = f"ended by signal {-code} ({signal.strsignal(-code)})"
        return reason, f"check dmesg for an out-of-memory kill, {AGAIN}" if code == -signal.SIGKILL else fix
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    ending = lines[-20:]  # earlier errors were not fatal
    if os.geteuid() != 0 and (denied := next(filter(DENIED.search, ending), None)):
        return denied[:400], _permission_fix()
    for pattern, known_fix in KNOWN.items():
        if found := next((line for line in ending if re.search(pattern, line, re.I)), None):
            return found[:400], known_fix
    return next(filter(ERROR_LINE.match, ending), lines[-1] if lines else f"exit code {code}, no output")[:400], fix

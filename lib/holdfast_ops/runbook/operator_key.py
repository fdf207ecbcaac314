"""Identifies the operator by the SSH key that a host accepted. Never raises: an unknown key must not stop a runbook."""

import contextlib
import re
import subprocess
from pathlib import Path

from holdfast.evidence.record_json import OperatorKey


def identify(auth_info: str, operators: str) -> OperatorKey:
    """Return the operator's key fingerprint and name, for the run record.

    `auth_info` is what sshd's ExposeAuthInfo provides, and `operators` the directory of NAME.pub files.
    """
    fingerprint = name = None
    if key := re.search(r"^publickey (\S+ \S+)", auth_info, re.MULTILINE):
        with contextlib.suppress(OSError, subprocess.SubprocessError, IndexError):
            # ssh-keygen gives the same fingerprint that sshd logs, even for an SSH certificate.
            fingerprint = subprocess.run(
                ["ssh-keygen", "-lf-"], input=key[1], capture_output=True, text=True, timeout=5
            ).stdout.split()[1]
        with contextlib.suppress(OSError):
            for file in sorted(Path(operators).glob("[!.]*")) if operators else []:
                lines = (
                    file.read_text("utf-8-sig", errors="replace").splitlines()
                    if file.is_file() and file.suffix != ".md"
                    else []
                )
                if any(line.split()[:2] == key[1].split() for line in lines):
                    name = file.name.removesuffix(".pub")
    return {"operator_key": fingerprint, "operator_name": name}

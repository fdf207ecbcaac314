"""Vault encryption for commands that cannot import Ansible.

The work is done by a subprocess in Holdfast's Python environment. Secrets pass only through pipes.
"""

import os
import subprocess
import sys
from typing import Literal

from .. import paths
from ..environment import ansible
from ..errors import Problem, last_lines

REJECTED = 3


class Rejected(Problem):
    """The password is wrong, or the data is damaged."""


def run(verb: Literal["encrypt", "decrypt"], data: bytes, password: bytes) -> bytes:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment |= {"PYTHONPATH": f"{paths.ROOT}/lib", "ANSIBLE_CONFIG": f"{paths.ROOT}/ansible.cfg"}
    command = [str(ansible("python")), "-P", "-m", "holdfast_ops.vault.pipe", verb]
    done = subprocess.run(command, input=password.hex().encode() + b"\n" + data, env=environment, capture_output=True)
    error = last_lines(done.stderr.decode(errors="replace"), 1)
    if done.returncode == REJECTED:
        raise Rejected(error, "check the vault password")
    if done.returncode != 0:
        raise Problem(
            f"cannot {verb}: {command[0]} exited with {done.returncode}: {error}",
            "fix that, then run the command again",
        )
    return done.stdout


def _main(verb: str) -> int:
    from .keys import Key, decrypt

    key, data = Key(bytes.fromhex(sys.stdin.buffer.readline().decode())), sys.stdin.buffer.read()
    try:
        sys.stdout.buffer.write(key.encrypt(data) if verb == "encrypt" else decrypt(data, [key], "the file")[0])
    except Problem as problem:
        print(problem.cause, file=sys.stderr)
        return REJECTED
    return 0


if __name__ == "__main__":
    sys.exit(_main(sys.argv[1]))

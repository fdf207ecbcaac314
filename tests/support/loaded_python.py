"""A fork server that replaces `python` in tests.

It preloads imports, which dominate the run time of Ansible's modules and commands.

The executable is a small client. It sends its arguments, directory, environment and standard streams to a server, which
forks to run them.
"""

import atexit
import contextlib
import functools
import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path

from tests.support.programs import write_program

SCRIPTS = Path(__file__).parent / "scripts"
MODULES = ("ansible.modules", "ansible.module_utils._internal._ansiballz._loader", "ansible.module_utils.urls")


@functools.cache
def python(*loaded: str, path: str = os.environ.get("PYTHONPATH", "")) -> str:
    """Start a fork server that runs until the tests exit, and return the path of a script to use instead of `python`.

    It preloads the modules `loaded` from `path`, or by default the imports of Ansible's modules.
    """
    kept = tempfile.TemporaryDirectory(prefix="python-")
    place = Path(kept.name)
    if not loaded:
        _lay_out_as_packed(place / "packages")
        path = os.pathsep.join(filter(None, [str(place / "packages"), path]))
    program = place / "python"
    _install("python_client.py", program)
    command = [sys.executable, "-P", SCRIPTS / "python_server.py", place, *(loaded or MODULES)]
    server = subprocess.Popen(command, env={**os.environ, "PYTHONPATH": path}, stdout=subprocess.PIPE, text=True)
    assert server.stdout
    assert server.stdout.readline() == "ready\n"

    def end() -> None:
        server.kill()
        server.wait()
        kept.cleanup()

    atexit.register(end)
    return str(program)


def _install(script: str, program: Path) -> None:
    """Copy a script, to be run by this interpreter without the slow import of `site`."""
    write_program(program, f"#!{sys.executable} -SE\n{(SCRIPTS / script).read_text()}")


def _lay_out_as_packed(packages: Path) -> None:
    """Create the `ansible` package as modules see it on a host: without the controller code."""
    import ansible

    for package in (packages / "ansible", packages / "ansible/modules"):
        package.mkdir(parents=True)
        (package / "__init__.py").write_text(f'__version__ = "{ansible.__version__}"\n')
    (packages / "ansible/module_utils").symlink_to(Path(ansible.__file__).parent / "module_utils")


class Started:
    """A process forked from a preloaded interpreter, with the interface of `subprocess.Popen`."""

    def __init__(self, python: str, arguments: list[str], env: Mapping[str, str], output: int) -> None:
        self.args, self.returncode = [python, *arguments], None
        self._link = socket.socket(socket.AF_UNIX)
        self._link.connect(f"{Path(python).parent}/socket")
        with open(os.devnull) as nothing:
            socket.send_fds(self._link, [b" "], [nothing.fileno(), output, output])
        variables = [f"{name}={value}" for name, value in env.items()]
        self._link.sendall(os.fsencode("\0".join([os.getcwd(), str(len(arguments)), *arguments, *variables])))
        self._link.shutdown(socket.SHUT_WR)
        self.pid = int(self._link.recv(8))

    def wait(self, timeout: float | None = None) -> int:
        if self.returncode is None:
            self._link.settimeout(timeout)
            try:
                self.returncode = int(self._link.recv(16))
            except (BlockingIOError, TimeoutError):
                raise subprocess.TimeoutExpired(self.args, timeout or 0) from None
            self._link.close()
        return self.returncode

    def poll(self) -> int | None:
        try:
            return self.wait(0)
        except subprocess.TimeoutExpired:
            return None

    def send_signal(self, number: int) -> None:
        if self.poll() is None:
            # the process may have exited before the server reported its exit code
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)


def ansible_vault(place: Path) -> str:
    """Write a wrapper script into `place` that runs ansible-vault through a fork server, and return the script's
    path.
    """
    program = place / "ansible-vault"
    _install("vault_client.py", program)
    (place / "vault-python").unlink(missing_ok=True)
    (place / "vault-python").symlink_to(python("ansible.cli.vault"))
    return str(program)

"""A fork server that replaces `python` in tests. It preloads imports, which dominate the run time of Ansible's modules and commands.

The executable is a small client. It sends its arguments, directory, environment and standard streams to a server, which forks to run them.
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

#: The fork server. Arguments: the directory with its socket and packages, then the modules to preload.
SERVER = """
import atexit, gc, importlib, os, runpy, signal, socket, sys, types
place, *wanted = sys.argv[1:]
sys.path.insert(0, place + "/packages")
for each in wanted:
    importlib.import_module(each)
class Path(list):
    "A package's search path: the module's zip payload first, then the preloaded packages."
    def __init__(self, package):
        self.directory = package.replace(".", "/")
    def __iter__(self):
        return (f"{found}/{self.directory}" for found in sys.path if found.endswith((".zip", "/packages")))
for name, module in list(sys.modules.items()):
    if name.partition(".")[0] == "ansible" and hasattr(module, "__path__") and os.path.exists(place + "/packages"):
        module.__path__ = Path(name)
def run(caller):
    read, files, *_ = socket.recv_fds(caller, 1, 3)
    for number, file in enumerate(files):
        os.dup2(file, number)
        os.close(file)
    with caller.makefile("rb") as request:
        directory, count, *given = request.read().split(b"\\0")
    arguments, variables = [os.fsdecode(each) for each in given[:int(count)]], given[int(count):]
    child = os.fork()
    if child:
        caller.sendall(b"%-8d" % child)
        caller.sendall(str(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])).encode())
        os._exit(0)
    caller.close()
    os.chdir(directory)
    os.environ.clear()
    os.environb.update(each.split(b"=", 1) for each in variables)
    if arguments[:1] == ["-m"]:
        sys.argv = arguments[1:]
        runpy.run_module(arguments[1], run_name="__main__", alter_sys=True)
        sys.exit()
    sys.argv = arguments or ["-"]
    main = sys.modules["__main__"] = types.ModuleType("__main__")
    if arguments:
        main.__file__ = arguments[0]
    with open(arguments[0], "rb") if arguments else open(0, "rb", closefd=False) as script:
        text = script.read()
    code = 0
    try:
        exec(compile(text, sys.argv[0], "exec"), main.__dict__)
    except SystemExit as ended:
        code = ended.code or 0
    if isinstance(code, str):
        sys.stderr.write(code + "\\n")
        code = 1
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)  # interpreter shutdown takes longer than most modules
server = socket.socket(socket.AF_UNIX)
server.bind(place + "/socket")
server.listen(64)
gc.freeze()
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
print("ready", flush=True)
while True:
    caller, _ = server.accept()
    if not os.fork():
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        server.close()
        run(caller)
    caller.close()
"""
#: The client script that is run instead of `python`. It passes each invocation to the fork server.
CLIENT = """#!{python} -SE
import os, sys, _socket
if sys.argv[1:2] and sys.argv[1].startswith("-") and sys.argv[1] != "{own}":
    os.execv("{python}", ["{python}", *sys.argv[1:]])
server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
server.connect("{place}/socket")
files = b"".join(number.to_bytes(4, sys.byteorder) for number in (0, 1, 2))
server.sendmsg([b" "], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, files)])
variables = [name + b"=" + value for name, value in os.environb.items()]
server.sendall(b"\\0".join([os.getcwdb(), b"%d" % len(sys.argv[1:]), *map(os.fsencode, sys.argv[1:]), *variables]))
server.shutdown(_socket.SHUT_WR)
server.recv(8)  # the pid
code = int(server.recv(16))
sys.exit(code if code >= 0 else 128 - code)
"""


#: A wrapper for ansible-vault. It passes the password file as an option, because a preloaded Ansible does not reread the environment.
VAULT = """#!{python} -SE
import os, sys
password = os.environ.get("ANSIBLE_VAULT_PASSWORD_FILE")
given = ["--vault-password-file", password] if password else []
os.execv("{loaded}", ["{loaded}", "{program}", sys.argv[1], *given, *sys.argv[2:]])
"""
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
    program = place / "python"
    own = "-m" if loaded else ""  # the default server has only part of Ansible, so `-m` goes to the real Python
    write_program(program, CLIENT.format(python=sys.executable, place=place, own=own))
    command = [sys.executable, "-c", SERVER, str(place), *(loaded or MODULES)]
    server = subprocess.Popen(command, env={**os.environ, "PYTHONPATH": path}, stdout=subprocess.PIPE, text=True)
    assert server.stdout
    assert server.stdout.readline() == "ready\n"

    def end() -> None:
        server.kill()
        server.wait()
        kept.cleanup()

    atexit.register(end)
    return str(program)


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
            with contextlib.suppress(ProcessLookupError):  # the process may have exited before the server reported its exit code
                os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)


def ansible_vault(place: Path) -> str:
    """Write a wrapper script into `place` that runs ansible-vault through a fork server, and return the script's path."""
    program = place / "ansible-vault"
    program.write_text(
        VAULT.format(python=sys.executable, loaded=python("ansible.cli.vault"), program=Path(sys.executable).with_name("ansible-vault"))
    )
    program.chmod(0o755)
    return str(program)

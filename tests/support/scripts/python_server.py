"""The fork server of loaded_python.py. Arguments: the directory for its socket, then the modules to preload.

A request is three file descriptors, then NUL-separated fields: the directory, the number of arguments, the arguments
and the environment. The response is the pid in eight bytes and, later, the exit code.
"""

import atexit
import gc
import importlib
import os
import runpy
import signal
import socket
import sys
import types
from collections.abc import Iterator
from typing import NoReturn


class PayloadPath(list):
    """A package's search path: the Ansible module's zip payload first, then the preloaded packages."""

    def __init__(self, package: str) -> None:
        self.directory = package.replace(".", "/")

    def __iter__(self) -> Iterator[str]:
        return (f"{found}/{self.directory}" for found in sys.path if found.endswith((".zip", "/packages")))


def handle(caller: socket.socket) -> NoReturn:
    _, files, *_ = socket.recv_fds(caller, 1, 3)
    for number, file in enumerate(files):
        os.dup2(file, number)
        os.close(file)
    with caller.makefile("rb") as request:
        directory, count, *fields = request.read().split(b"\0")
    arguments, variables = [os.fsdecode(each) for each in fields[: int(count)]], fields[int(count) :]
    if child := os.fork():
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
    run_script(arguments)


def run_script(arguments: list[str]) -> NoReturn:
    """Run the named script, or else the one on stdin."""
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
        sys.stderr.write(code + "\n")
        code = 1
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)  # interpreter shutdown takes longer than most modules


def serve(place: str, *preloaded: str) -> NoReturn:
    for name in preloaded:
        importlib.import_module(name)
    if os.path.exists(f"{place}/packages"):
        for name, module in list(sys.modules.items()):
            if name.partition(".")[0] == "ansible" and hasattr(module, "__path__"):
                module.__path__ = PayloadPath(name)
    server = socket.socket(socket.AF_UNIX)
    server.bind(f"{place}/socket")
    server.listen(64)
    gc.freeze()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    print("ready", flush=True)
    while True:
        caller, _ = server.accept()
        if not os.fork():
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            server.close()
            handle(caller)
        caller.close()


if __name__ == "__main__":
    serve(*sys.argv[1:])

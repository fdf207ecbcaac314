"""The executable of a stub (stubs.py): asks the test process how to answer a call.

It starts once per call, so it imports only built-in modules. `socket` and `json` would double its startup time.
"""

import _signal
import _socket
import marshal
import os
import sys


def main(address: str, stub: int) -> None:
    link = _socket.socket(_socket.AF_UNIX)
    link.connect(address)
    link.sendall(marshal.dumps((stub, sys.argv[1:], dict(os.environ))))
    with open(link.detach(), "rb") as stream:
        answer = marshal.load(stream)
    _signal.signal(_signal.SIGPIPE, _signal.SIG_DFL)  # Python ignores it, which a command would inherit
    if "argv" in answer:
        os.execvpe(answer["argv"][0], answer["argv"], os.environ | answer["env"])
    for stream, text in ((sys.stdout, answer["stdout"]), (sys.stderr, answer["stderr"])):
        if text:
            print(text.removesuffix("\n"), file=stream, flush=True)
    os._exit(answer["code"])

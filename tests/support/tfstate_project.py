"""Runs the real OpenTofu or Terraform as configured in docs/tfstate.md, and provides test proxies between it and the
edge.
"""

import contextlib
import json
import os
import re
import select
import shutil
import signal
import subprocess
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import requests
from requests.adapters import HTTPAdapter, Retry

from tests.support.programs import succeeded
from tests.support.waiting import wait_for

NAME = "cp.holdfast.test"
URL, MANUAL_URL = f"https://{NAME}:5001", "https://cp.kv.example.net:5001"
#: Test resources that need only the built-in provider. An apply waits, holding the lock, while the file hold-<release>
#: exists.
RESOURCES = """
variable "release" { type = number }
resource "terraform_data" "server" {
  triggers_replace = var.release
  provisioner "local-exec" {
    command = "touch started-${var.release}; while test -e hold-${var.release}; do sleep 0.1; done"
  }
}
"""


def manual(language: str) -> list[str]:
    page = Path(__file__).resolve().parents[2] / "docs/tfstate.md"
    return re.findall(rf"(?s)```{language}\n(.*?)```", page.read_text())


@contextlib.contextmanager
def proxy(handler, **attributes):
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        vars(server).update(attributes, url=f"http://127.0.0.1:{server.server_port}")
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


class Tunnel(BaseHTTPRequestHandler):
    """A CONNECT proxy that replaces DNS: it tunnels requests for NAME to an edge, and refuses all others.

    TLS ends at the edge.
    """

    def do_CONNECT(self) -> None:
        assert f"https://{self.path}" == URL, self.path
        with contextlib.suppress(OSError), self.server.connect() as edge:
            edge.settimeout(None)
            self.server.last_edge = edge.getpeername()
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other = {edge: self.connection, self.connection: edge}
            while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(data)


class Lossy(BaseHTTPRequestHandler):
    """A proxy that forwards every request, but drops the first successful response for each HTTP method."""

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        reply = self.server.project.request(self.command, self.path, data=body, headers=dict(self.headers))
        if reply.ok and self.command not in self.server.lost:
            self.server.lost.add(self.command)
            return
        self.send_response_only(reply.status_code)
        self.end_headers()
        self.wfile.write(reply.content)

    do_GET = do_POST = do_LOCK = do_UNLOCK = forward  # noqa: N815


class Project:
    """An OpenTofu or Terraform working directory, whose state is stored under a unique key."""

    def __init__(self, program: str, directory: Path, site, tunnel) -> None:
        self.program, self.directory, self.site, self.tunnel = program, directory, site, tunnel
        self.key = f"infra/{uuid.uuid4()}"
        self.path = f"/v1/tfstate/{self.key}"
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "TOKEN": site.token,
            "HTTPS_PROXY": tunnel.url,
        }
        environment |= {"CHECKPOINT_DISABLE": "1", "TF_CLI_ARGS": "-no-color"}
        self.options = {"cwd": directory, "env": environment, "text": True}
        shutil.copy(site.ca_file, directory / "ca.pem")
        (directory / "main.tf").write_text(RESOURCES)

    def init(self, option: str = "-reconfigure", url: str = URL, **settings: object) -> None:
        """Initialise with the manual's backend block. `settings` replace or add options, and None removes one."""
        block = manual("hcl")[0].replace(MANUAL_URL, url).replace("infra/network", self.key)
        for name, value in settings.items():
            block = re.sub(rf"(?m)^ *{name} .*\n", "", block)
            if value is not None:
                block = block.replace('"http" {', f'"http" {{\n{name} = {json.dumps(value)}')
        (self.directory / "backend.tf").write_text(block)
        succeeded(self.run("init", option))

    def command(self, *words: str) -> list[str]:
        return ["sh", "-c", manual("sh")[0] + 'exec "$@"', "sh", self.program, *words]

    def run(self, *words: str) -> subprocess.CompletedProcess:
        """Run an OpenTofu or Terraform command, and answer its prompt with yes."""
        return subprocess.run(self.command(*words), input="yes\n", capture_output=True, timeout=300, **self.options)

    def apply(self, release: int) -> subprocess.CompletedProcess:
        return self.run("apply", "-auto-approve", f"-var=release={release}")

    def started(self, release: int) -> bool:
        return (self.directory / f"started-{release}").exists()

    def assert_no_changes(self, release: int) -> None:
        """Assert that a plan shows no changes.

        A plan takes the state lock, so this also shows that no lock was left behind.
        """
        succeeded(self.run("plan", "-detailed-exitcode", f"-var=release={release}"))

    @contextlib.contextmanager
    def paused_apply(self, release: int):
        """Start an apply and pause it while it changes a resource.

        Yields a function that resumes the apply and returns its result.
        """
        hold, log = self.directory / f"hold-{release}", self.directory / f"apply-{release}.log"
        hold.touch()
        command = self.command("apply", "-auto-approve", f"-var=release={release}")

        def finish() -> subprocess.CompletedProcess:
            hold.unlink()
            return subprocess.CompletedProcess(command, run.wait(300), log.read_text())

        with (
            log.open("w") as out,
            subprocess.Popen(command, stdout=out, stderr=out, start_new_session=True, **self.options) as run,
        ):
            try:
                wait_for("the apply starts", lambda: self.started(release), seconds=120, logs=[log])
                yield finish
            finally:
                if run.poll() is None:
                    os.killpg(run.pid, signal.SIGKILL)

    def request(self, method: str, path: str = "", **options) -> requests.Response:
        defaults = {
            "auth": ("any", self.site.token),
            "verify": self.site.ca_file,
            "proxies": {"https": self.tunnel.url},
            "timeout": 60,
        }
        with requests.Session() as session:
            session.trust_env = False
            session.mount(
                URL, HTTPAdapter(max_retries=Retry(10, read=0, allowed_methods=None, status_forcelist=(503, 504)))
            )
            return session.request(method, URL + (path or self.path), **defaults | options)

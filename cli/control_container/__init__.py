"""Runs the commands in bin/ in a Debian 13 container, unless this machine runs Debian and has a supported Python.

The container supplies programs, not isolation. It shares the machine's Docker Engine, network and processes, and has
the checkout at the same path, so addresses and paths mean the same on both sides. Only `.venv` differs: a volume covers
the machine's.

The launchers import this before holdfast_cli, which rejects old Pythons. Keep it working on Python 3.8.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NoReturn

import supported_python

ROOT = Path(__file__).resolve().parents[2]
DOCKERFILE = Path(__file__).with_name("Dockerfile")
OS_RELEASE = Path("/etc/os-release")
NAME = "holdfast-control"
#: The environment variable that holds the control container's image name. It is set only inside the container.
IMAGE_VARIABLE = "HOLDFAST_CONTROL_IMAGE"
#: Docker options that replace --privileged, which fails on virtual machines that lack CAP_SYS_RESOURCE. label=disable
#: is for SELinux.
UNCONFINED = (
    "--cap-add=ALL",
    "--cap-drop=SYS_RESOURCE",
    *(
        f"--security-opt={option}"
        for option in ("seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined", "label=disable")
    ),
)
#: Where administrators add private CAs on Debian and Ubuntu, Fedora, Arch and SUSE.
CA_DIRECTORIES = (
    "/usr/local/share/ca-certificates",
    "/etc/pki/ca-trust/source/anchors",
    "/etc/ca-certificates/trust-source/anchors",
    "/etc/pki/trust/anchors",
)
PROXY = re.compile(r"(https?|no)_proxy", re.I)
#: The environment variables passed to the container. Others may refer to files or programs that it lacks.
FORWARDED = re.compile(
    r"HOLDFAST_(?!CONTROL|PYTHON)\w+|PIP_(INDEX_URL|EXTRA_INDEX_URL|TRUSTED_HOST|DEFAULT_TIMEOUT)|ANSIBLE_STRATEGY|"
    r"CI|TERM|NO_COLOR|SUDO_USER|PYTEST_ADDOPTS|SIMULATION_\w+|PROBE_REQUESTS|CLIENT_KEYS|AUTO_DRILLS|"
    r"TFSTATE_PROGRAM"
)
API_ONLY = "bin/quickstart runs the API alone"


def debian_release() -> str:
    """The Debian version, such as "13". Empty on other systems, including Debian's derivatives."""
    fields = dict(re.findall(r'^(\w+)="?([^"\n]*)', OS_RELEASE.read_text(), re.M)) if OS_RELEASE.exists() else {}
    return str(fields.get("VERSION_ID", "")) if fields.get("ID") == "debian" else ""


def enter_if_needed(program: str) -> None:
    """If bin/`program` needs the control container, replace this process with one that runs it there.

    Otherwise continue here, on a supported Python if the machine has one.
    """
    if needed(program, sys.argv[1:]):
        enter(["python3", f"{ROOT}/bin/{program}", *sys.argv[1:]])
    supported_python.restart_if_needed()


def needed(program: str, arguments: list[str]) -> bool:
    choice = os.environ.get("HOLDFAST_CONTROL", "")
    if choice not in ("", "container", "native"):
        _fail(f"HOLDFAST_CONTROL is {choice!r}", "set it to container or native, or unset it")
    if not (ROOT / "pyproject.toml").exists():  # installed with pip, and tied to the machine's Python
        return False
    if (program == "test" and "--no-install" in arguments) or (
        program == "holdfast-deploy" and not _targets_lab(arguments)
    ):
        return False
    if {"-h", "--help", "help", "--version", "--list"} & set(arguments[:2]) and supported_python.find():
        return False
    if choice:
        return choice == "container"
    if program == "lab" and shutil.which("apt-get") and not shutil.which("docker"):  # the lab installs Docker itself
        return False
    if debian_release() in ("12", "13"):
        return bool(shutil.which("docker")) and not supported_python.find()
    return True


def _targets_lab(arguments: list[str]) -> bool:
    """Whether the command uses only the lab's inventory.

    Any other needs the operator's keys and files, which the container lacks.
    """
    lab = (ROOT / ".lab/deployment", ROOT / "inventories/lab")
    if (
        not arguments
        or arguments[0] in ("init", "fetch-inventory", "lab", "vault-password", "where")
        or not os.path.exists(lab[0])
    ):
        return False
    named = re.findall(r"\0(?:--inv[\w-]*|-[a-zA-Z]*?i)[=\0]?([^\0]*)", "\0".join(arguments))
    inventories = [Path(name).resolve() for name in named or [os.environ.get("ANSIBLE_INVENTORY", lab[0])]]
    return all(path in lab or path.parent in lab for path in inventories)


def enter(command: list[str]) -> NoReturn:
    """Replace this process with `docker run`, which passes on signals and the exit code."""
    if ":" in str(ROOT):
        _fail(f"Docker cannot mount {ROOT}, which has a colon in its path", "move the checkout")
    try:
        socket, image = _engine_socket(), _image()
    except KeyboardInterrupt:
        sys.exit(130)
    if not os.path.lexists(ROOT / ".venv") and os.access(ROOT, os.W_OK):  # Docker would create it owned by root
        (ROOT / ".venv").mkdir()
        if os.geteuid() == 0:
            os.chown(ROOT / ".venv", ROOT.stat().st_uid, ROOT.stat().st_gid)
    options = [*_shared_options(), *_terminal_options(), *(f"--volume={volume}" for volume in _volumes(socket))]
    # Pass variables by name only: a value may contain a password, and other users can read command lines.
    options += [f"--env={name}" for name in os.environ if FORWARDED.fullmatch(name) or PROXY.fullmatch(name)]
    options += [f"--env={IMAGE_VARIABLE}={image}", f"--workdir={Path.cwd()}", "--cgroupns=host", "--shm-size=1g"]
    os.execvp("docker", ["docker", "run", *options, image, *command])


def daemon_prefix() -> list[str]:
    """The command prefix that starts a daemon in a long-lived container, because a command's own container exits with
    it.
    """
    if not (image := os.environ.get(IMAGE_VARIABLE)):
        return []
    name = f"{NAME}-daemons"
    if not _docker("ps", "--quiet", f"--filter=name=^{name}$"):
        _docker("run", "--detach", f"--name={name}", *_shared_options(), image, "sleep", "infinity")
    return ["docker", "exec", name]


def stop_daemons() -> None:
    if IMAGE_VARIABLE in os.environ:
        subprocess.run(["docker", "rm", "--force", f"{NAME}-daemons"], capture_output=True)


def _shared_options() -> list[str]:
    """Options for every control container. They share one /run, which a reboot empties."""
    tun = ["--device=/dev/net/tun"] if os.path.exists("/dev/net/tun") else []
    return [
        "--rm",
        "--log-driver=none",
        "--network=host",
        "--pid=host",
        f"--volume=/run/{NAME}:/run",
        *tun,
        *UNCONFINED,
    ]


def _terminal_options() -> list[str]:
    try:
        if os.tcgetpgrp(0) != os.getpgrp():  # a background job is stopped if it reads the terminal
            return []
    except OSError:  # stdin is a pipe or a file, not a terminal
        return ["--interactive"]
    return ["--interactive", "--tty"] if os.isatty(1) else ["--interactive"]


def _volumes(socket: str) -> list[str]:
    same_path = [str(ROOT), "/sys/fs/cgroup", "/root/.local/state/holdfast"]  # the last has the runbooks' logs
    volumes = [f"{path}:{path}" for path in same_path]
    volumes += [f"{socket}:/run/docker.sock", "/tmp"]  # noqa: S108
    volumes.append(f"{NAME}-venv-{_digest(bytes(ROOT))}:{(ROOT / '.venv').resolve()}")
    if (ROOT / ".git").is_file():  # a worktree or submodule, whose history is elsewhere
        git = ROOT / (ROOT / ".git").read_text().partition("gitdir:")[2].strip()
        if (git / "commondir").exists():
            git /= (git / "commondir").read_text().strip()
        if git.exists():
            volumes.append(f"{git.resolve()}:{os.path.normpath(git)}:ro")
    if micromamba := shutil.which("micromamba"):  # some proofs install tools with it
        volumes.append(f"{os.path.realpath(micromamba)}:/usr/local/bin/micromamba:ro")
    return volumes


def _engine_socket() -> str:
    """The path of the Docker socket. Refuses an engine whose containers this machine cannot reach by IP address."""
    if os.uname().sysname != "Linux":
        _fail("the lab and the full tests need Linux", f"use a Linux virtual machine; {API_ONLY}")
    if not shutil.which("docker"):
        _fail(
            "the control container needs Docker, which is not installed",
            "install Docker Engine, then run the same command again",
        )
    fix = f"use this machine's own Docker Engine: unset DOCKER_HOST, and run docker context use default; {API_ONLY}"
    endpoint = os.environ.get("DOCKER_HOST") or _docker(
        "context", "inspect", "--format={{.Endpoints.docker.Host}}", fix=fix
    )
    if not endpoint.startswith("unix://"):
        _fail(f"the Docker Engine at {endpoint} is not on a local socket", fix)
    _docker("version")  # check that the engine responds: on older clients, `docker info` succeeds without one
    info = json.loads(_docker("info", "--format={{json .}}"))
    if kind := re.search(
        "Docker Desktop|rootless|userns", f"{info.get('OperatingSystem')} {info.get('SecurityOptions')}"
    ):
        _fail(f"the lab's hosts cannot run on this kind of engine ({kind[0]})", fix)
    return endpoint.partition("://")[2]


def _image() -> str:
    """Build the image unless it exists. Its tag is the hash of the Dockerfile and the machine's private CAs."""
    files = sorted(
        path for top in CA_DIRECTORIES for path in Path(top).rglob("*") if path.is_file() and os.access(path, os.R_OK)
    )
    certificates = re.findall(
        rb"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", b"".join(map(Path.read_bytes, files))
    )
    image = f"{NAME}:{_digest(b''.join([DOCKERFILE.read_bytes(), *certificates]))}"
    if not _docker("images", "--quiet", image):
        print(f"Building {image}, the Debian 13 control container. This takes a few minutes, once.", file=sys.stderr)
        with tempfile.TemporaryDirectory() as context:
            shutil.copy(DOCKERFILE, context)
            Path(context, "ca").mkdir()
            for number, certificate in enumerate(certificates):
                Path(context, f"ca/{number}.crt").write_bytes(certificate + b"\n")
            proxies = [f"--build-arg={name}" for name in os.environ if PROXY.fullmatch(name)]
            fix = "the build needs a Debian mirror, and the image debian:trixie-slim (docker pull or docker load)"
            _docker("build", "--force-rm", "--network=host", f"--tag={image}", *proxies, context, fix=fix)
    return image


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:12]


def _docker(*arguments: str, fix: str = "check that Docker is running, then run the same command again") -> str:
    done = subprocess.run(
        ["docker", *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace"
    )
    if done.returncode != 0:
        if "permission denied" in done.stderr.lower() and os.geteuid() != 0:
            fix = shlex.join(
                ["sudo", *(["HOLDFAST_CONTROL=container"] if os.environ.get("HOLDFAST_CONTROL") else []), *sys.argv]
            )
        lines = (done.stdout.splitlines()[-8:] if arguments[0] == "build" else []) + done.stderr.splitlines()[-30:]
        _fail(f"docker {arguments[0]} failed: " + "\n       ".join(lines), fix)
    return done.stdout.strip()


def _fail(cause: str, fix: str) -> NoReturn:
    sys.exit(f"Cause: {cause}\nFix:   {fix}")

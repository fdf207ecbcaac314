"""Checks and installs the lab's prerequisites: root, disk space, a Python environment, Docker and a Debian base
image.
"""

import functools
import hashlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import supported_python
from control_container import debian_release
from holdfast_ops import failures, paths
from holdfast_ops.errors import Problem
from holdfast_ops.paths import LAB
from supported_python import version_of

from ..progress import Report

BASE_IMAGE = "debian:trixie-slim"
#: The same mmdebstrap options as in roles/images.
SLIM = (f"--dpkgopt={paths.ROOT}/roles/images/files/slim.cfg", '--aptopt=Acquire::Languages "none"')
MIN_FREE_BYTES = 10 * 1024**3
ENGINE_PID = paths.STATE / "dockerd.pid"
ENGINE_LOG = paths.STATE / "dockerd.log"
OVERCOMMIT = Path("/proc/sys/vm/overcommit_memory")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
INSTALLING = threading.Lock()  # concurrent runs of `apt-get update` fail instead of waiting


def check() -> None:
    """Raise a Problem if this machine cannot run the lab. Changes nothing."""
    if os.geteuid() != 0:
        raise Problem(f"{LAB} makes containers that act as hosts, and that needs root", f"sudo {LAB}")
    if not Path("/etc/debian_version").exists():
        raise Problem(
            "this machine is not Debian",
            "run bin/lab from a checkout, with HOLDFAST_CONTROL unset: it then uses a container",
        )
    if special := re.search(r"""[\s%:"'$\\]""", str(paths.OWNER)):  # special characters for SSH and Docker
        what, fix = (
            "this checkout",
            "move the checkout, to /srv/holdfast for instance. Playbooks for your own hosts run where it is",
        )
        if paths.INSTALLED:
            what, fix = "the lab's state", "name another folder in HOLDFAST_LAB_STATE"
        raise Problem(
            f"{what} is in {paths.OWNER}, and the lab cannot work in a folder with {special[0]!r} in its name", fix
        )
    existing_parent = next(directory for directory in (paths.OWNER, *paths.OWNER.parents) if directory.exists())
    for directory in (existing_parent, Path("/var/lib")):
        free = shutil.disk_usage(directory).free
        if free < MIN_FREE_BYTES:
            raise Problem(
                f"{directory} has {free / 1e9:.1f} GB free and the lab needs {MIN_FREE_BYTES / 1e9:.0f}",
                "free some room (docker system prune removes unused images), then run the same command again",
            )


def install(report: Report, packages: list[str]) -> None:
    """Install Debian packages non-interactively."""
    env = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
    cause = f"Debian packages could not be installed: {' '.join(packages)}"
    apt = ["apt-get", "-q", "-o", "Acquire::Retries=3", "-o", "DPkg::Lock::Timeout=120"]
    with INSTALLING:
        report.command([*apt, "update"], cause=cause, env=env)
        report.command([*apt, "install", "-y", "--no-install-recommends", *packages], cause=cause, env=env)


@functools.cache
def _package_lists(report: Report, suite: str) -> tuple[tempfile.TemporaryDirectory[str], list[str]]:
    """Fetch the package lists of `suite` (empty: this machine's release), once per process.

    Returns their temporary directory, which the cache keeps alive, and an apt-get command that uses them.
    """
    cache = tempfile.TemporaryDirectory()
    Path(cache.name, "lists/partial").mkdir(parents=True)
    apt = [
        "apt-get",
        "-q",
        "-o",
        "Acquire::Retries=3",
        "-o",
        f"Dir::State::Lists={cache.name}/lists",
        "-o",
        "APT::Sandbox::User=root",
    ]
    cause = "Debian's list of packages could not be fetched"
    if suite:
        mirrors = report.command(
            ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"], cause=cause
        )
        mirror = next((line for line in mirrors.splitlines() if "security" not in line), "")
        Path(cache.name, "sources.list").write_text(f"deb [signed-by={KEYRING}] {mirror} {suite} main\n")
        apt += ["-o", f"Dir::Etc::SourceList={cache.name}/sources.list", "-o", "Dir::Etc::SourceParts=/dev/null"]
    report.command([*apt, "update"], cause=cause)
    return cache, apt


def unpacked(report: Report, package: str, suite: str = "", libraries: tuple[str, ...] = (), name: str = "") -> Path:
    """Extract a Debian package and the packages in `libraries` without installing them, and return the directory.

    For packages whose service must not start here, or that come from another Debian release. `name` tells a second
    copy of a package from the first.
    """
    directory = paths.VENV / "debian" / (name or package)
    if directory.exists():
        return directory
    cause = f"Debian's package {package} could not be fetched"
    _cache, apt = _package_lists(report, "" if (suite, debian_release()) == ("trixie", "13") else suite)
    with tempfile.TemporaryDirectory() as scratch:
        report.command([*apt, "download", package, *libraries], cause=cause, cwd=Path(scratch))
        for archive in Path(scratch).glob("*.deb"):
            report.command(["dpkg-deb", "--extract", str(archive), f"{scratch}/files"], cause=cause)
        directory.parent.mkdir(exist_ok=True)
        # Make the directory private on every machine, as it is when the checkout is in a private home directory. A test
        # that runs one of these programs as another user then always has to copy it out first.
        directory.parent.chmod(0o700)
        shutil.copytree(f"{scratch}/files", directory, symlinks=True)
    return directory


def _chosen_python() -> str:
    """The interpreter that HOLDFAST_PYTHON names, if it is set."""
    if python := os.environ.get("HOLDFAST_PYTHON", ""):
        version = version_of(python)
        if problem := supported_python.problem(python, version) if version else f"{python} is not a Python interpreter":
            raise Problem(
                problem,
                "set HOLDFAST_PYTHON to a supported interpreter, such as /usr/local/bin/python3.15, or unset it",
            )
    return python


def _create_environment(report: Report, python: str) -> None:
    """Replace the interpreter and packages of `.venv`. The Debian programs that tests unpack into it stay."""
    python = os.path.realpath(shutil.which(python) or python)  # it may be a link inside .venv
    for old in (paths.VENV / ".requirements", *paths.VENV.glob("bin/python*"), *paths.VENV.glob("bin/pip*")):
        old.unlink(missing_ok=True)
    shutil.rmtree(paths.VENV / "lib", ignore_errors=True)
    cause = "the Python environment could not be created"
    if version_of(python, "ensurepip"):
        report.command([python, "-m", "venv", str(paths.VENV)], cause=cause)
        return
    # Debian has ensurepip in a package of its own, which only root could install.
    report.command([python, "-m", "venv", "--without-pip", str(paths.VENV)], cause=cause)
    [wheel] = unpacked(report, "python3-pip-whl").rglob("pip-*.whl")
    report.command([f"{paths.VENV}/bin/python", f"{wheel}/pip", "install", "--no-index", str(wheel)], cause=cause)


def python_environment(report: Report) -> str:
    """Install what Ansible needs on this machine; returns a note for the step's line."""
    if not shutil.which("ssh"):
        install(report, ["openssh-client"])
    return python_requirements(report)


def python_requirements(report: Report) -> str:
    """Create or update `.venv` from requirements.txt; returns a note for the step's line.

    A pip installation is its own environment.

    `.venv` keeps its interpreter unless that no longer works or HOLDFAST_PYTHON names another version.
    """
    if paths.INSTALLED:
        return "there"
    chosen, current = _chosen_python(), f"{paths.VENV}/bin/python"
    version = version_of(current, "pip")
    if supported_python.problem(current, version) or (chosen and version_of(chosen) != version):
        _create_environment(report, chosen or sys.executable)
    stamp, digest = (
        paths.VENV / ".requirements",
        hashlib.sha256((paths.ROOT / "requirements.txt").read_bytes()).hexdigest(),
    )
    if stamp.exists() and stamp.read_text() == digest:
        return "there"
    stamp.unlink(missing_ok=True)
    # Skip compiling, because most of the installed code is never run.
    pip = [f"{paths.VENV}/bin/pip", "install", "--disable-pip-version-check", "--no-compile"]
    report.command(
        [*pip, "--require-hashes", "-r", f"{paths.ROOT}/requirements.txt"],
        cause="the Python requirements could not be installed",
    )
    stamp.write_text(digest)
    return "installed"


def docker_is_running() -> bool:
    """Whether Docker responds.

    Raises a Problem if permission is denied, because Docker and a lab may still be running.
    """
    if not shutil.which("docker"):
        return False
    done = subprocess.run(["docker", "version"], capture_output=True, text=True)
    if done.returncode != 0 and failures.DENIED.search(done.stderr):
        raise Problem.of("cannot use Docker", done)
    return done.returncode == 0


def engine(report: Report) -> str:
    """Ensure that Docker is running, installing Debian's package if needed. Returns a note for the progress line."""
    if docker_is_running():
        return "there"
    note = "started"
    if not shutil.which("dockerd"):
        install(report, ["docker.io", "iptables", *(["docker-cli"] if debian_release() == "13" else [])])
        note = "installed"
    if Path("/run/systemd/system").is_dir():
        report.command(
            ["systemctl", "start", "docker"], fix="see why: journalctl -u docker; then run the same command again"
        )
    else:
        with ENGINE_LOG.open("ab") as log:
            process = subprocess.Popen(
                ["dockerd"], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )
        ENGINE_PID.write_text(str(process.pid))
    for _ in range(120):
        if docker_is_running():
            return note
        time.sleep(0.5)
    raise Problem(
        "the Docker Engine does not answer after 60 s",
        f"see why in {ENGINE_LOG} or `journalctl -u docker`, then run the same command again",
    )


def stop_own_engine(report: Report) -> str:
    """Stop Docker if the lab started it and no container is running. Returns a note for the progress line."""
    if not ENGINE_PID.exists():
        return "not ours"
    pid = int(ENGINE_PID.read_text())
    command = Path(f"/proc/{pid}/cmdline")
    if command.exists() and b"dockerd" in command.read_bytes():
        if subprocess.run(["docker", "ps", "-q"], capture_output=True, text=True).stdout.strip():
            return "kept, in use"
        os.kill(pid, signal.SIGTERM)
        for _ in range(100):
            if not command.exists() or b"dockerd" not in command.read_bytes():
                break
            time.sleep(0.2)
    ENGINE_PID.unlink()
    return "stopped"


def save_overcommit() -> None:
    """Save vm.overcommit_memory, which a playbook changes in the kernel that the hosts share with this machine."""
    saved = paths.STATE / "vm.overcommit_memory"
    if not saved.exists():
        saved.write_text(OVERCOMMIT.read_text())


def restore_overcommit() -> None:
    saved = paths.STATE / "vm.overcommit_memory"
    if saved.exists():
        OVERCOMMIT.write_text(saved.read_text())


def has_image(name: str) -> bool:
    return subprocess.run(["docker", "image", "inspect", name], capture_output=True).returncode == 0


def base_image(report: Report) -> str:
    """Pull the Debian base image if it is missing, or else build it from packages.

    Returns a note for the progress line.
    """
    if has_image(BASE_IMAGE):
        return "there"
    if subprocess.run(["timeout", "60", "docker", "pull", "-q", BASE_IMAGE], capture_output=True).returncode == 0:
        return "pulled"
    if not shutil.which("mmdebstrap"):
        install(report, ["mmdebstrap"])
    archive = paths.STATE / "base.tar"
    try:
        report.command(
            ["mmdebstrap", "--variant=minbase", "--include=ca-certificates", *SLIM, "trixie", str(archive)],
            cause="the Debian base image could not be pulled, nor built from packages",
        )
        report.command(["docker", "import", "-c", 'CMD ["bash"]', str(archive), BASE_IMAGE])
    finally:
        archive.unlink(missing_ok=True)
    return "built"


def share_base_image(report: Report, host: str) -> None:
    """Copy a locally built base image to a new host, which could not pull it either.

    The archive is stored at the path where roles/images would otherwise build it.
    """
    pulled = report.command(["docker", "image", "inspect", "-f", "{{len .RepoDigests}}", BASE_IMAGE])
    if pulled.strip() != "0" or subprocess.run(["docker", "exec", host, "test", "-e", "/etc/holdfast"]).returncode == 0:
        return
    pack = f"made=$(docker create {BASE_IMAGE} true); trap 'docker rm $made' EXIT; docker export $made"
    keep = (
        "mkdir -p /var/lib/holdfast/build && cd /var/lib/holdfast/build && cat > base.part && tar -tf base.part "
        "etc/debian_version"
    )
    report.command(
        ["sh", "-ec", f"{pack} | docker exec -i {host} sh -c '{keep} && mv base.part base.tar'"],
        cause=f"the base image could not be copied to {host}",
    )


def host_image(report: Report, preinstalled: bool = False) -> tuple[str, str]:
    """Build the lab host image, tagged with the hash of its inputs. Returns (image, note).

    It is a minimal Debian. With `preinstalled`, it also has the packages that the playbooks install on every host.
    """
    cached, installed = (
        " ".join((paths.HOST_IMAGE / f"{kind}-packages.txt").read_text().split()) for kind in ("cached", "installed")
    )
    arguments = {
        "BASE_IMAGE": BASE_IMAGE,
        "CACHED_PACKAGES": cached,
        "INSTALLED_PACKAGES": installed if preinstalled else "",
    }
    options = [f"--build-arg={name}={value}" for name, value in arguments.items()]
    base = report.command(["docker", "image", "inspect", "-f", "{{.Id}}", BASE_IMAGE]).strip()
    inputs = [base, *options, *((paths.HOST_IMAGE / name).read_text() for name in ("Dockerfile", "boot.sh"))]
    name = "holdfast-lab-host:" + hashlib.sha256("".join(inputs).encode()).hexdigest()[:12]
    if has_image(name):
        return name, "there"
    report.command(
        ["docker", "build", "-t", name, *options, str(paths.HOST_IMAGE)],
        cause="the image of the lab's hosts could not be built",
    )
    return name, "built"

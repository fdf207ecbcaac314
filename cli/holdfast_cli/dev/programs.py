"""Installs or unpacks the real programs that the tests run."""

import contextlib
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from control_container import debian_release
from holdfast_ops import paths
from holdfast_ops.errors import Problem

from ..lab import machine
from ..progress import Report

#: Programs that the tests use only if the machine has none. The tests put it at the end of PATH.
FALLBACKS = paths.VENV / "fallbacks"
# Shared libraries that the unpacked programs need, with their packages.
LIBRARIES = {
    "libwrap.so.0": "libwrap0",
    "libnftables.so.1": "libnftables1",
    "libedit.so.2": "libedit2",
    "libseccomp.so.2": "libseccomp2",
    "libgnutls.so.30": "libgnutls30",
    **({"libwtmpdb.so.0": "libwtmpdb0"} if debian_release() == "13" else {}),
}
#: Programs that a minimal Debian lacks, with their packages.
PROGRAMS = {
    "curl": "curl",
    "git": "git",
    "hexdump": "bsdextrautils",
    "ip": "iproute2",
    "openssl": "openssl",
    "ps": "procps",
}


def check_environment(_report: Report) -> str:
    """Check that the requirements are already installed, for --no-install. Returns a note for the progress line."""
    if not (paths.VENV / "bin/pytest").exists():
        raise Problem(
            "the requirements are not installed in .venv",
            "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt",
        )
    return "skipped"


def prepare_quick(report: Report) -> str:
    """Install the requirements and Redis into .venv. Needs no root."""
    note = machine.python_requirements(report)
    if not (shutil.which("redis-server") or (paths.VENV / "bin/redis-server").exists() or FALLBACKS.exists()):
        _fallback_redis(report)
    return note


def _fallback_redis(report: Report) -> None:
    """Unpack this Debian release's Redis. It decides from its program name whether to run as the server."""
    libraries = ("libatomic1", "libjemalloc2", "liblzf1")
    files = machine.unpacked(report, "redis-tools", libraries=libraries, name="redis-fallback")
    search = ":".join(str(library.parent) for library in files.glob("usr/lib/*/libjemalloc.so.2"))
    programs = {"redis-server": "redis-check-rdb", "redis-check-aof": "redis-check-rdb", "redis-cli": "redis-cli"}
    staged = FALLBACKS.with_suffix(".new")
    staged.mkdir(exist_ok=True)
    for name, program in programs.items():
        command = f'exec -a "$0" {shlex.quote(str(files / "usr/bin" / program))} "$@"'
        (staged / name).write_text(f"#!/bin/bash\nLD_LIBRARY_PATH={shlex.quote(search)} {command}\n")
        (staged / name).chmod(0o700)
    staged.rename(FALLBACKS)


def prepare(report: Report) -> str:
    (paths.VENV / "bin").mkdir(parents=True, exist_ok=True)
    environment = ThreadPoolExecutor(1).submit(machine.python_environment, report)
    server = paths.VENV / "bin" / "redis-server"
    packages = []
    if not any(shutil.which(name) for name in ("chromium-headless-shell", "chromium")):  # renders drill reports
        packages += ["chromium-headless-shell", "fonts-dejavu-core"]
    # Debian's redis-server package would also start a service; the same program is in redis-tools.
    links = not shutil.which("redis-server") and not server.exists()
    if links and not Path("/usr/bin/redis-check-rdb").exists():
        packages.append("redis-tools")
    packages += [package for library, package in LIBRARIES.items() if not list(Path("/usr/lib").glob(f"*/{library}"))]
    packages += [package for name, package in PROGRAMS.items() if not shutil.which(name)]
    if packages:
        machine.install(report, packages)
    for package in ("openssh-server", "chrony", "nftables"):  # installing them would start their services
        machine.unpacked(report, package)
    exporters = [f"prometheus-{name}" for name in ("node-exporter", "redis-exporter", "blackbox-exporter")]
    # the same versions as on the hosts
    for package in ("prometheus", "promtool", "prometheus-alertmanager", *exporters):
        machine.unpacked(report, package, "trixie")
    machine.unpacked(report, "docker.io", "trixie")  # older versions cannot validate their configuration
    # Include the C library that rsyslog was built with, because this machine's may be older.
    libraries = ("libc6", "libcap2", "libestr0", "libfastjson4", "libsystemd0", "libuuid1", "zlib1g")
    machine.unpacked(report, "rsyslog-openssl", "trixie", ("rsyslog", "libssl3t64", "libzstd1", *libraries))
    # Use the hosts' restic: older versions lack --retry-lock and the exit code for a missing repository.
    for name in ("restic", "restic-rest-server", "docker-registry"):
        program = paths.VENV / "bin" / name
        if not program.exists():
            program.symlink_to(machine.unpacked(report, name, "trixie") / "usr/bin" / name)
    if links:
        server.symlink_to("/usr/bin/redis-check-rdb")
    _name_server(report)
    _edge(report)
    _acme(report)
    _s3_server(report)
    _with_libraries(
        report, "logrotate", "logrotate", "usr/sbin/logrotate", ("libacl1", "libpcre2-8-0", "libpopt0", "libselinux1")
    )
    return environment.result()


def prepare_benchmark(report: Report) -> None:
    """Put Debian 13's HAProxy, Redis and etcd into .venv/bin.

    Redis is `redis-server-8`: other tests use this machine's version.
    """
    _edge(report)
    libraries = ("libatomic1", "libcap2", "liblzf1", "libsystemd0")
    _with_libraries(report, "redis-server-8", "redis-tools", "usr/bin/redis-check-rdb", libraries)
    etcd = paths.VENV / "bin" / "etcd"
    if not etcd.exists():
        etcd.unlink(missing_ok=True)  # it dangles after the checkout was moved
        etcd.symlink_to(machine.unpacked(report, "etcd-server", "trixie") / "usr/bin/etcd")


def prepare_syslog_ng(report: Report) -> list[str]:
    """Unpack Debian 13's syslog-ng, which only long tests need, and return the command that runs it."""
    libraries = ("libatomic1", "libcap2", "libglib2.0-0t64", "libivykis0t64", "libjson-c5", "libnet1", "libpcre2-8-0")
    _with_libraries(
        report, "syslog-ng", "syslog-ng-core", "usr/sbin/syslog-ng", (*libraries, "libsystemd0", "libwrap0")
    )
    [module] = (paths.VENV / "debian/syslog-ng-core").rglob("libafsocket.so")
    return [str(paths.VENV / "bin/syslog-ng"), f"--module-path={module.parent}"]


def conda_forge_command(package: str, prefix: Path) -> list[str]:
    """The command that installs a package into a new environment, ignoring the user's own channels."""
    return ["micromamba", "create", "-yq", f"--prefix={prefix}", "--override-channels", "-c", "conda-forge", package]


def _s3_server(report: Report) -> None:
    """Install conda-forge's rclone, because Debian's is too old to serve S3.

    Without micromamba, its tests are skipped.
    """
    prefix = paths.VENV / "rclone"
    if shutil.which("micromamba") and not (prefix / "bin/rclone").exists():
        shutil.rmtree(prefix, ignore_errors=True)  # left by an interrupted installation
        command = conda_forge_command("rclone=1.73", prefix)
        report.command(command, cause="rclone could not be installed from conda-forge")


def _edge(report: Report) -> None:
    """Put Debian 13's HAProxy, the version that the edges run, into .venv/bin."""
    libraries = ("libcrypt1", "liblua5.4-0", "libopentracing-c-wrapper0t64", "libopentracing1", "libpcre2-8-0")
    _with_libraries(report, "haproxy", "haproxy", "usr/sbin/haproxy", libraries)


def _acme(report: Report) -> None:
    """Put the hosts' name server (gdnsd) and ACME client (dehydrated), and a test ACME server (pebble), into
    .venv/bin.
    """
    libraries = ("libev4t64", "liblzma5", "libmaxminddb0", "libsodium23", "libunwind8", "liburcu8t64")
    _with_libraries(report, "gdnsd", "gdnsd", "usr/sbin/gdnsd", libraries)
    _with_libraries(report, "gdnsdctl", "gdnsd", "usr/bin/gdnsdctl", libraries)
    _with_libraries(report, "pebble", "pebble", "usr/bin/pebble", ())
    client = paths.VENV / "bin" / "dehydrated"
    if not client.exists():
        client.symlink_to(machine.unpacked(report, "dehydrated", "trixie") / "usr/bin/dehydrated")


def _with_libraries(report: Report, name: str, package: str, path: str, libraries: tuple[str, ...]) -> None:
    """Write .venv/bin/`name`, which runs a program of Debian 13 with that release's libraries: this machine's may be
    older.
    """
    program = paths.VENV / "bin" / name
    if program.exists():
        return
    common = ("libc6", "libgcc-s1", "libjemalloc2", "libssl3t64", "libstdc++6", "libzstd1", "zlib1g")
    files = machine.unpacked(report, package, "trixie", common + libraries)
    [loader] = (files / "usr").glob("lib*/ld-linux-*.so.*")
    [found] = (files / "usr/lib").glob("*/libc.so.6")
    search = f"{found.parent}:{files}/usr/lib/{name}"  # the second is for the program's private libraries
    # Pass --argv0, because Redis decides from its program name whether to run as the server or as a file checker.
    program.write_text(f'#!/bin/sh\nexec {loader} --library-path {search} --argv0 {program} {files}/{path} "$@"\n')
    program.chmod(0o700)  # as private as the files that it runs, so that other users skip its tests


def _name_server(report: Report) -> None:
    """Unpack BIND's named for the dynamic update tests. Installing the package would also start it on port 53."""
    program = paths.VENV / "bin" / "named"
    # unpack again if named is missing (OSError), or fails because its libraries were upgraded
    with contextlib.suppress(OSError):
        if subprocess.run([program, "-v"], capture_output=True).returncode == 0:
            return
    machine.install(report, ["bind9-libs"])
    shutil.rmtree(paths.VENV / "debian" / "bind9", ignore_errors=True)  # it was built for the previous libraries
    shutil.copy(machine.unpacked(report, "bind9") / "usr/sbin/named", program)

"""Installs or unpacks the real programs that the tests run."""

import contextlib
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .. import paths
from ..lab import machine
from ..progress import Report

# What the programs need that are unpacked and not installed.
LIBRARIES = {
    "libwrap.so.0": "libwrap0",
    "libnftables.so.1": "libnftables1",
    "libedit.so.2": "libedit2",
    "libseccomp.so.2": "libseccomp2",
    "libgnutls.so.30": "libgnutls30",
}


def prepare(report: Report) -> str:
    (paths.VENV / "bin").mkdir(parents=True, exist_ok=True)
    environment = ThreadPoolExecutor(1).submit(machine.python_environment, report)
    server = paths.VENV / "bin" / "redis-server"
    packages = [] if shutil.which("wrk") else ["wrk"]  # loads app/benchmarks
    if not any(shutil.which(name) for name in ("chromium-headless-shell", "chromium")):  # opens the reports of drills
        packages += ["chromium-headless-shell", "fonts-dejavu-core"]
    # Debian's redis-server package would also start a service; the same program is in redis-tools.
    links = not shutil.which("redis-server") and not server.exists()
    if links and not Path("/usr/bin/redis-check-rdb").exists():
        packages.append("redis-tools")
    packages += [package for library, package in LIBRARIES.items() if not list(Path("/usr/lib").glob(f"*/{library}"))]
    if packages:
        machine.install(report, packages)
    for package in ("openssh-server", "chrony", "nftables"):  # installed, they would start what they are
        machine.unpacked(report, package)
    exporters = [f"prometheus-{name}" for name in ("node-exporter", "redis-exporter", "blackbox-exporter")]
    for package in ("prometheus", "promtool", "prometheus-alertmanager", *exporters):  # of the release that the hosts have
        machine.unpacked(report, package, "trixie")
    machine.unpacked(report, "docker.io", "trixie")  # the hosts' engine checks settings; an older one cannot
    # With the C library that it was built with: this machine's may be older.
    libraries = ("libc6", "libcap2", "libestr0", "libfastjson4", "libsystemd0", "libuuid1", "zlib1g")
    machine.unpacked(report, "rsyslog", "trixie", libraries)
    # The hosts' restic: an older one knows neither --retry-lock nor says by its exit code that there is no repository.
    for name in ("restic", "restic-rest-server"):
        program = paths.VENV / "bin" / name
        if not program.exists():
            program.symlink_to(machine.unpacked(report, name, "trixie") / "usr/bin" / name)
    if links:
        server.symlink_to("/usr/bin/redis-check-rdb")
    _name_server(report)
    _edge(report)
    return environment.result()


def _edge(report: Report) -> None:
    """The edges' HAProxy, which is Debian 13's. On an older Debian it needs the C library and all else that it was built with."""
    program = paths.VENV / "bin" / "haproxy"
    if program.exists():
        return
    libraries: tuple[str, ...] = (
        "libc6",
        "libcrypt1",
        "libgcc-s1",
        "libjemalloc2",
        "liblua5.4-0",
        "libopentracing-c-wrapper0t64",
        "libopentracing1",
    )
    libraries += ("libpcre2-8-0", "libssl3t64", "libstdc++6", "libzstd1", "zlib1g")
    files = machine.unpacked(report, "haproxy", "trixie", libraries)
    [loader] = (files / "usr").glob("lib*/ld-linux-*.so.*")
    [found] = (files / "usr/lib").glob("*/libc.so.6")
    program.write_text(f'#!/bin/sh\nexec {loader} --library-path {found.parent} {files}/usr/sbin/haproxy "$@"\n')
    program.chmod(0o755)


def _name_server(report: Report) -> None:
    """The program of Debian's bind9, which some tests send updates to; its package would also start it, on port 53."""
    program = paths.VENV / "bin" / "named"
    with contextlib.suppress(OSError):  # not there yet; another code: its libraries were upgraded since
        if subprocess.run([program, "-v"], capture_output=True).returncode == 0:
            return
    machine.install(report, ["bind9-libs"])
    shutil.rmtree(paths.VENV / "debian" / "bind9", ignore_errors=True)  # of the libraries before these
    shutil.copy(machine.unpacked(report, "bind9") / "usr/sbin/named", program)

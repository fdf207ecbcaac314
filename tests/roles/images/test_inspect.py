"""inspect.sh with the real apt and dpkg, on a temporary package database and archive."""

import contextlib
import os
import shutil

from tests.support import ROOT
from tests.support.own_host import OwnHost
from tests.support.programs import succeeded

INSTALLED = ["advisory", "point", "both", "current", "held", "held-advisory"]
NEEDS_MORE = "2\nDepends: other"
SUITES = {
    "trixie": {"advisory": "1", "point": "1:1+deb13u1", "both": "3", "current": "1", "held": NEEDS_MORE, "other": "2"},
    "trixie-security": {"advisory": "2", "both": "2", "current": "0.9", "held-advisory": NEEDS_MORE},
}


def stanzas(versions, more):
    return "".join(
        f"Package: {name}\nArchitecture: all\nVersion: {version}\n{more}\n\n" for name, version in versions.items()
    )


def test_security_advisories_and_point_releases_are_reported_as_pending_updates(tmp_path):
    (tmp_path / "status").write_text(stanzas(dict.fromkeys(INSTALLED, "1"), "Status: install ok installed"))
    for suite, versions in SUITES.items():
        (directory := tmp_path / f"dists/{suite}/main/binary-all").mkdir(parents=True)
        (directory / "Packages").write_text(stanzas(versions, "Filename: any.deb\nSize: 1"))
    with contextlib.closing(OwnHost(tmp_path)) as host:
        shutil.rmtree(host.etc / "apt")
        (host.etc / "apt").mkdir()
        # Compress apt's package lists, as Debian's Docker image does.
        settings = f'Dir::State::status "{tmp_path}/status"; APT::Sandbox::User "root"; Acquire::GzipIndexes "true";\n'
        (host.etc / "apt/apt.conf").write_text(settings)

        def inspect(*suites):
            sources = [f"deb [trusted=yes arch=all] copy:{tmp_path} {suite} main\n" for suite in suites]
            (host.etc / "apt/sources.list").write_text("".join(sources))
            env = os.environ | {"DPKG_ADMINDIR": str(tmp_path), "TMPDIR": str(tmp_path)}
            return host.run("sh", "-s", input=(ROOT / "roles/images/files/inspect.sh").read_text(), env=env)

        pending = [
            line.split("\t")[1:]
            for line in succeeded(inspect(*SUITES)).stdout.splitlines()
            if line.startswith("pending")
        ]
        # A rebuild would not update `held`, so reporting it would fail every build.
        assert sorted(pending) == [
            ["advisory", "1", "2"],
            ["both", "1", "3"],
            ["held-advisory", "1", "2"],
            ["point", "1", "1:1+deb13u1"],
        ]
        assert inspect("trixie").returncode == 3
        assert inspect("missing", "trixie-security").returncode == 100

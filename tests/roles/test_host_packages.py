"""The action host_packages, in check mode, against this machine's dpkg."""

import subprocess

import pytest

from tests.support.plays import run_play


@pytest.mark.parametrize(("names", "starts_apt"), [("dpkg", False), (["dpkg", "holdfast-no-such-package"], True)])
def test_apt_starts_only_if_a_package_is_missing(tmp_path, names, starts_apt):
    """apt gives itself away by rejecting an option, before it reads or changes anything."""
    subprocess.run(["dpkg-query", "--show", "dpkg"], check=True, capture_output=True)
    task = {"host_packages": {"name": names, "no_such_option": 1}}
    done = run_play(tmp_path, {"roles": ["_common"], "tasks": [task]}, "--check")
    assert done.returncode == (2 if starts_apt else 0), done.stdout
    assert ("policy_rc_d" in done.stdout) == starts_apt

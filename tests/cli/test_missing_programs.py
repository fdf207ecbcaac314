"""A missing program skips a test, or fails it under bin/test. Other missing files always fail."""

import re
import shutil
import subprocess
import sys

import pytest

from tests.support import ROOT


@pytest.mark.parametrize(
    ("required", "skipped", "failures"), [("0", {"redis-server", "haproxy", "gdnsd", "restic"}, 2), ("1", set(), 7)]
)
def test_missing_programs_skip_tests_unless_they_are_required(tmp_path, required, skipped, failures):
    shutil.copytree(ROOT / "tests/support", tmp_path / "tests/support")
    (tmp_path / "tests/repositories").mkdir()
    shutil.copy(ROOT / "tests/cli/samples/missing.py", tmp_path / "tests/test_sample.py")
    (tmp_path / "tests/repositories/test_indirect.py").write_text("def test_indirect(): pass")
    env = {"PATH": "", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "HOLDFAST_REQUIRE_PROGRAMS": required}
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-p",
        "tests.support.missing_programs",
        "-ra",
        "--tb=no",
        "--basetemp=tmp",
    ]
    output = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True).stdout
    assert set(re.findall(r"^SKIPPED .*?: (\S+)", output, re.M)) == skipped, output
    assert len(re.findall("^(FAILED|ERROR) ", output, re.M)) == failures, output

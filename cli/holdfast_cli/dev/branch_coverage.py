"""`bin/test coverage`: runs tests with branch coverage in every Python process that they start, and reports it.

A process that a signal kills records nothing. Neither does a test's own copy of a program.
"""

import configparser
import os
import shutil
import subprocess
import sys
from pathlib import Path

import coverage
from holdfast_ops import paths

from . import lint
from .commands import pytest

OUTPUT = paths.ROOT / ".cache/coverage"
PRODUCT = [paths.ROOT / name for name in "app/src bin cli client/src lib playbooks plugins roles".split()]
#: A role's folder -> where Ansible puts its files in the zip archive from which a module runs.
PACKED = {"library": "*/ansible/legacy", "module_utils": "*.zip/ansible/module_utils"}


def write_config() -> Path:
    """Write coverage.py's settings. The paths are absolute, because subprocesses run in other directories."""
    config = configparser.ConfigParser(interpolation=None)
    config["run"] = {
        "branch": "true",
        "parallel": "true",
        "data_file": str(OUTPUT / "data"),
        "include": "\n".join(f"{folder}/*" for folder in (*PRODUCT, *PACKED.values())),
        "concurrency": "greenlet,thread",  # covers gevent, without importing it into every process
        "patch": "_exit,execv",  # how Ansible's workers, the fork servers' children and holdfast-deploy end
        "disable_warnings": "no-data-collected,already-imported",
    }
    config["paths"] = {
        f"{folder.parent.name}_{kind}": f"{folder}\n{packed}"
        for kind, packed in PACKED.items()
        for folder in paths.ROOT.glob(f"roles/*/{kind}")
    }
    with (OUTPUT / "config").open("w") as file:
        config.write(file)
    return OUTPUT / "config"


def report(config: Path) -> None:
    """Report on every Python file of the product, including those that no test ran."""
    files = [
        str(path)
        for path in lint.project_files(paths.ROOT)
        if any(map(path.is_relative_to, PRODUCT)) and lint.is_python(path) and not path.is_symlink()
    ]
    measured = coverage.Coverage(config_file=config, data_suffix=False)
    measured.combine()
    measured.save()
    with (OUTPUT / "report.txt").open("w") as file:
        percent = measured.report(files, show_missing=True, skip_empty=True, file=file)
    print(f"\n{percent:.1f}% of statements and branches ran. The missing ones are in {OUTPUT}/report.txt")


def main(arguments: list[str]) -> int:
    """Run pytest with `arguments`, and return its exit code. Failed tests do not prevent the report."""
    shutil.rmtree(OUTPUT, ignore_errors=True)
    OUTPUT.mkdir(parents=True)
    config = write_config()
    command = pytest("-p", "tests.support.subprocess_coverage", *arguments)
    code = subprocess.run(command, env=os.environ | {"COVERAGE_PROCESS_START": str(config)}).returncode
    if code in (0, 1):  # otherwise pytest was interrupted, or ran no test
        report(config)
    return code


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)

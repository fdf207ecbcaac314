"""An image without lease support is refused while automatic failover may be armed. `docker` is a stub."""

import os
import subprocess

import pytest

from tests.support import ROOT
from tests.support.programs import write_program

#: A fake `docker`. It prints the image's label, or two lines for a node: its automatic failover setting and its incarnation.
DOCKER = """#!/bin/sh
cd "$(dirname "$0")"
if [ "$1" = image ]; then cat label; else cat "$2"; fi
"""
OFF, ARMED = "off 3 abc\nabc\n", "on 3 abc\nabc\n"


@pytest.mark.parametrize(
    ("label", "witness", "node", "code"),
    [
        pytest.param("1", "witness", ARMED, 0, id="new image"),
        pytest.param("", "witness", ARMED, 1, id="armed"),
        pytest.param("", "none", ARMED, 1, id="armed, and the witness was removed from the inventory"),
        pytest.param("", "witness", None, 1, id="node down"),
        pytest.param("", "none", None, 0, id="node down, no witness"),
        pytest.param("", "witness", OFF, 0, id="off"),
        pytest.param("", "none", "\nabc\n", 0, id="never armed"),
        pytest.param("", "none", "\n\n", 0, id="empty node"),
        pytest.param("", "none", "on 3 abc\ndef\n", 0, id="restored from an armed backup"),
    ],
)
def test_an_older_image_starts_only_while_failover_is_off(tmp_path, label, witness, node, code):
    write_program(tmp_path / "docker", DOCKER)
    (tmp_path / "label").write_text(f"{label}\n")
    (tmp_path / "db_g1").write_text(OFF)
    if node is not None:
        (tmp_path / "db_g2").write_text(node)
    command = [ROOT / "roles/app/files/leases.sh", "image", witness, "db_g1", "db_g2"]
    done = subprocess.run(command, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, capture_output=True, text=True)
    assert (done.returncode, "db_g2" in done.stdout) == (code, code != 0)

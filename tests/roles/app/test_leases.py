"""An image without lease support is refused while automatic failover may be armed. `docker` is a stub."""

import os
import subprocess

import pytest

from tests.support import ROOT
from tests.support.stubs import Reply, Stub

#: A node's automatic failover setting, and its incarnation.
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
    rules = {"image inspect *": label, "exec db_g1 redis-cli *": OFF, "exec db_g2 redis-cli *": node or Reply(code=1)}
    Stub(tmp_path / "docker", rules)
    command = [ROOT / "roles/app/files/leases.sh", "image", witness, "db_g1", "db_g2"]
    done = subprocess.run(command, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, capture_output=True, text=True)
    assert (done.returncode, "db_g2" in done.stdout) == (code, code != 0)

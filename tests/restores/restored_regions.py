"""A harness for restore_region and restore_key: three real Redis nodes, each a separate Ansible host.

Docker is the stub of engine.py. There is no standby region and no edge.
"""

import json
import os
import re
import shutil
from pathlib import Path
from typing import Any

from tests.restores.engine import IMAGE, Engine
from tests.support.loaded_ansible import playbook
from tests.support.service.cluster import TOKENS
from tests.support.service.restored import Restorable  # the integration tests' region
from tests.support.waiting import wait_for


class RestoredRegion:
    def __init__(self, root: Path) -> None:
        self.region = Restorable(root / "east")
        self.root, self.place, self.data, self.store = root, root / "docker", root / "redis", root / "backup"
        for path in (self.place, self.data, self.store, root / "evidence"):
            path.mkdir()
        self.region.start()
        for name, node in self.region.nodes.items():
            node.kill()
            shutil.move(node.directory / "data", self.data / name)
            (self.data / name / ".node-id").write_text(f"{name}\n")
            self.region.stores[name].data, self.region.stores[name].store = self.data / name, self.store / name
        self.docker = Engine(self.place, list(self.region.nodes.values()), self.data, self.region.env("cp"))
        for name, node in self.region.nodes.items():
            self.docker("start", name)
            node.wait()
        for name in self.region.nodes:
            self.region.run("replicate", "ap", name)
        self.cp, self.ap = self.region.run("serve", "cp"), self.region.run("serve", "ap")
        (root / "token").write_text(TOKENS["boss"])
        (root / "hosts.yml").write_text(json.dumps(self.inventory()))
        wait_for("both serve", lambda: self.cp.ready() and self.ap.ready())

    def stop(self) -> None:
        self.region.stop()
        for name in self.region.nodes:
            self.docker("stop", name)

    def inventory(self) -> dict[str, Any]:
        nodes = [
            {"name": n, "host": f"host-{n}", "address": "127.0.0.1", "port": node.port}
            for n, node in self.region.nodes.items()
        ]
        hosts = {
            n["host"]: {
                "restore_host_nodes": [n],
                "restore_region_host_nodes": [n],
                "evidence_lock_file": f"{self.root}/{n['name']}.lock",
            }
            for n in nodes
        }
        variables = {
            "ansible_connection": "local",
            "ansible_become": False,
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            "region": "east",
            "region_other": "west",
            "region_nodes": nodes,
            "region_export_file": f"{self.root}/none",
            "restore_region_nodes": nodes,
            "restore_region_data_directory": str(self.data),
            "restore_peers": [],
            "restore_image": IMAGE,
            "restore_data_directory": str(self.data),
            "restore_store_directory": str(self.store),
            "restore_start_timeout_seconds": 20,
            "evidence_directory": f"{self.root}/evidence",
            "drill_directory": (
                "{{ evidence_directory }}/{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | from_json).name }}"
            ),
            "drill_urls": {"cp": f"http://127.0.0.1:{self.cp.port}", "ap": f"http://127.0.0.1:{self.ap.port}"},
            "drill_ca_file": f"{self.root}/token",  # must exist; without TLS it is not used
            "drill_authorization_file": f"{self.root}/token",
            "evidence_drills_allowed": False,
            "evidence_metrics_hosts": [],
            "drill_replay_urls": {},
            "drill_zones": [],
        }
        return {"all": {"vars": variables, "children": {"zones": {"hosts": hosts}}}}

    def play(self, runbook: str, *more: str, **variables: Any) -> tuple[int, str]:
        """Run a runbook. Returns (exit code, output with whitespace collapsed)."""
        given = {"reason": "a test of the runbook", "__restore_region_records": f"{self.root}/restored", **variables}
        given["__drill_client_arguments"] = [f"--token-file={self.root}/token"]  # no TLS or DNS here
        arguments = [f"runbooks/{runbook}.yml", "-i", self.root / "hosts.yml", "-e", json.dumps(given), *more]
        done = playbook(*arguments, PATH=f"{self.place}:{os.environ['PATH']}")
        return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)

    def runs(self) -> list[str]:
        """Names of the runs that left a record, oldest first."""
        return sorted(path.parent.name for path in (self.root / "evidence").glob("*/record.json"))

    def record(self) -> dict[str, Any]:
        """The record of the latest run."""
        record: dict[str, Any] = json.loads((self.root / "evidence" / self.runs()[-1] / "record.json").read_text())
        return record

    def staged(self) -> list[str]:
        """The restored data directories that are staged but not yet swapped in."""
        return sorted(path.name for path in (self.data / ".restore").glob("db_*"))

    def kept(self) -> list[str]:
        return sorted(path.name for path in self.data.iterdir() if ".before-" in path.name)

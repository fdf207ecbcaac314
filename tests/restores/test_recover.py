"""runbooks/recover.yml on real nodes and restic repositories.

The playbooks that it imports, which deploy hosts, are left out.
"""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.restores.restored_regions import RestoredRegion
from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.programs import write_program
from tests.support.repositories.history import History
from tests.support.service.backups import moment
from tests.support.stubs import Reply
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
PASSWORD, EPOCH = "the password of the repositories", 12
#: Task files that are stubbed because they need a deployed host. `redis_node/observe` runs for real.
STUBBED = {
    "redis_node": ["main"],
    "app": ["install", "configure"],
    "backup": ["connect", "prefetch"],
    "drill": ["client", "credentials"],
}


class LostRegion:
    """A region at a high epoch, whose nodes upload to repositories on the operations host."""

    def __init__(self, root: Path) -> None:
        self.root, self.east, self.repositories = root, RestoredRegion(root), root / "repositories"
        self.region = self.east.region
        self.region.fence(EPOCH)
        assert self.region.region("unfence", "--epoch", str(EPOCH))[0] == 0
        (root / "password").write_text(PASSWORD)
        for name in self.region.nodes:
            self.restic(name, "init")
        self.region.collect()
        write_program(self.east.place / "holdfast", '#!/bin/sh\nexec docker exec app_cp_1 holdfast "$@"\n')
        for role, entries in STUBBED.items():
            shutil.copytree(
                ROOT / "roles" / role, root / "roles" / role, ignore=shutil.ignore_patterns("argument_specs.yml")
            )
            for entry in entries:
                (root / f"roles/{role}/tasks/{entry}.yml").write_text("[]\n")
        for folder in ("runbooks", "playbooks"):
            (root / folder).mkdir()
        for name in re.findall(
            r"import_playbook: (\S+)", Path(shutil.copy(ROOT / "runbooks/recover.yml", root / "runbooks")).read_text()
        ):
            task = {"ansible.builtin.assert": {"that": f"breaks != '{Path(name).stem}'"}}
            (root / "runbooks" / name).write_text(
                json.dumps([{"hosts": "zones", "gather_facts": False, "tasks": [task]}])
            )

    def restic(self, node: str, *words: str) -> None:
        given = ["--no-cache", "--password-file", self.root / "password", "--repo", self.repositories / f"host-{node}"]
        subprocess.run(["restic", *given, *words], check=True, capture_output=True)

    def write_key(self, key: str) -> None:
        for mode, app in (("cp", self.east.cp), ("ap", self.east.ap)):
            wait_for("it takes a write", lambda app=app: app.write(key, key).status == 200)
            nodes = self.region.nodes.values()
            wait_for(
                "all nodes have it",
                lambda mode=mode, nodes=nodes: all(node.client().exists(f"{mode}:{key}") for node in nodes),
            )

    def upload(self, *names: str) -> None:
        self.region.collect(names)
        for name in names:
            self.restic(
                name, "backup", "--tag", name, f"{self.east.store}/{name}/sets", f"{self.east.store}/{name}/files"
            )

    def replace_with_empty_hosts(self) -> None:
        self.east.stop()
        shutil.rmtree(self.east.store)
        for name, node in self.region.nodes.items():
            shutil.rmtree(self.east.data / name)
            (self.east.data / name).mkdir()
            self.east.docker("start", name)
            node.wait()

    def recover(self, *options: str, **variables: object) -> tuple[int, str]:
        inventory = self.east.inventory()
        inventory["all"]["children"]["operations"] = {"hosts": {"host-db_g1": {}}}
        inventory["all"]["vars"] |= {
            "regions": {"east": {"nodes": inventory["all"]["vars"]["region_nodes"]}},
            "redis_node_nodes": "{{ restore_host_nodes }}",
            "redis_node_follows_at_first": False,
            "acme_names": [],
            "backup_wanted": True,
            "backup_repository": "rest:https://127.0.0.1:1/",
            "backup_server_directory": str(self.repositories),
            "backup_repository_password": PASSWORD,
        }
        (self.root / "hosts.yml").write_text(json.dumps(inventory))
        restic = ["restic", "--no-cache", "--no-lock", f"--password-file={self.root}/password"]
        given = {"reason": "a test of the runbook", "confirm": "east", "breaks": "", "__recovery_interval_seconds": 0}
        given["__restore_restic"] = [*restic, f"--repo={self.repositories}/{{{{ inventory_hostname }}}}"]
        given["__recovery_record_file"] = f"{self.root}/{{{{ inventory_hostname }}}}.recovery"
        env = {
            "PATH": f"{self.east.place}:{os.environ['PATH']}",
            "ANSIBLE_ROLES_PATH": f"{self.root}/roles:{ROOT}/roles",
        }
        arguments = ["-i", self.root / "hosts.yml", "-e", json.dumps(given | variables), *options]
        done = playbook(self.root / "runbooks/recover.yml", *arguments, **env)
        return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)

    def start_apps(self) -> None:
        for name in self.region.nodes:
            self.region.run("replicate", "ap", name)
        self.east.cp, self.east.ap = self.region.run("serve", "cp"), self.region.run("serve", "ap")

    def assert_readable(self, *keys: str) -> None:
        for app in (self.east.cp, self.east.ap):
            for key in keys:
                wait_for(f"{key} is read", lambda app=app, key=key: app.read(key).json.get("value") == key)

    def stored(self) -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in self.repositories.rglob("*") if path.is_file()}

    def is_untouched(self) -> bool:
        return not list(self.root.glob("*.recovery")) and self.region.states() == [""] * 3


@pytest.fixture
def lost(tmp_path):
    made = LostRegion(tmp_path)
    try:
        yield made
    finally:
        made.east.stop()


def test_an_interrupted_recovery_resumes_and_restores_every_backed_up_key(lost):
    lost.write_key("first")
    lost.write_key("deleted")
    lost.upload("db_g2", "db_g3")
    lost.write_key("last")
    assert lost.east.cp.delete("deleted").status == 200
    wait_for("db_g1 has the delete", lambda: lost.region.nodes["db_g1"].client().hget("cp:deleted", "v") != b"deleted")
    lost.upload("db_g1")
    History(lost.repositories / "host-db_g1", PASSWORD).prepend(lost.root / "history", 20)
    stored = lost.stored()
    code, output = lost.recover()
    assert code == 2 and "dr_failover.yml" in output and lost.region.states() == ["member"] * 3, output

    lost.replace_with_empty_hosts()
    code, output = lost.recover("--check")
    assert code == 0 and lost.is_untouched(), output
    # during the data swap
    with lost.east.docker.override({"start db_g3": Reply(stderr="the daemon does not answer", code=1)}):
        code, output = lost.recover()
    assert code == 2 and "phase 5" in output, output
    code, output = lost.recover(breaks="names")
    assert code == 2 and "phase 5" in output, output
    assert lost.region.bootstrap()[1]["changed"] is False, (
        "the bootstrap in playbooks/zones.yml must change nothing now"
    )
    lost.start_apps()
    lost.assert_readable("first", "last")
    lost.write_key("since")
    code, output = lost.recover()
    assert code == 0 and not list(lost.root.glob("*.recovery")), output
    lost.assert_readable("first", "last", "since")
    assert lost.east.cp.read("deleted").code == "not_found"
    assert all(int(lost.region.guard(name)["region_epoch"]) > EPOCH for name in lost.region.nodes)
    assert lost.stored() == stored


def test_recovery_refuses_bad_repositories_but_needs_only_a_majority_of_them(lost):
    lost.write_key("first")
    between = lost.region.moment_between()
    lost.write_key("undone")
    lost.upload(*lost.region.nodes)
    lost.replace_with_empty_hosts()
    pack = max(
        (lost.repositories / "host-db_g3/data").rglob("*"), key=lambda path: path.is_file() and path.stat().st_size
    )
    pack.write_bytes(pack.read_bytes()[::-1])
    stored = lost.stored()
    for variables, names in (
        ({"backup_repository_password": "that of another deployment"}, "vault_backup_repository_password"),
        ({"backup_server_directory": f"{lost.root}/empty"}, "backup_repository"),
        ({}, "-e without=host-db_g3"),
    ):
        code, output = lost.recover(**variables)
        assert code == 2 and names in output and "Nothing was changed" in output and lost.is_untouched(), output

    code, output = lost.recover(without="host-db_g3", to=moment(between))
    assert code == 0 and lost.stored() == stored, output
    lost.region.bootstrap()  # bootstrap and repair, as playbooks/zones.yml would do next
    lost.region.command("repair", "db_g3")
    assert lost.region.states() == ["member"] * 3
    lost.start_apps()
    lost.assert_readable("first")
    assert lost.east.cp.read("undone").code == "not_found"


def test_a_deployment_that_still_uploads_is_not_replaced(lost):
    lost.write_key("first")
    lost.upload(*lost.region.nodes)
    old = shutil.copytree(f"{lost.east.store}/db_g1", lost.root / "old/db_g1")
    lost.replace_with_empty_hosts()
    upload = (
        f"restic --no-cache -p {lost.root}/password -r {lost.repositories}/host-db_g1 backup --tag db_g1 {old}/sets "
        f"{old}/files"
    )
    task = {"ansible.builtin.command": upload, "run_once": True}
    (lost.root / "playbooks/images.yml").write_text(
        json.dumps([{"hosts": "zones", "gather_facts": False, "tasks": [task]}])
    )
    code, output = lost.recover()
    assert code == 2 and "phase 4" in output and "old host-db_g1" in output and lost.region.states() == [""] * 3, output

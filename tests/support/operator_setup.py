"""A runbook that changes a host and then fails, in a directory that is laid out like the shipped runbooks."""

import json
import os
import subprocess
import sys
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.support import ROOT
from tests.support.runs import REASON

BIN = Path(sys.executable).parent
RUNBOOK = """
- name: 1 Open
  hosts: one
  become: "{{ sudo is defined }}"
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: open}
- name: 4 Prepare
  hosts: one
  become: "{{ sudo is defined }}"
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: "{{ playbook_dir }}/fence", tasks_from: lift}]}
    - ansible.builtin.fail:
"""
LIFT = """
- ansible.builtin.ping:
- ansible.builtin.copy: {content: "{{ vault_word }} {{ served_networks[0] }}", dest: "{{ inventory_dir }}/lifted"}
  delegate_to: localhost
"""
VAULT_PASSWORD = "typed at a prompt"


class FailingRunbook:
    """A runbook that fails after a change, and its inventory.

    `root` is a checkout or the installed package; `variables` go into the inventory.
    """

    def __init__(self, place: Path, root: Path = ROOT, **variables: object) -> None:
        self.place, self.root, self.file = place, root, place / "runbooks/fail.yml"
        (place / "runbooks/fence/tasks").mkdir(parents=True)
        (place / "runbooks/fence/tasks/lift.yml").write_text(LIFT)
        self.file.write_text(RUNBOOK)
        for directory in filter(Path.is_dir, (root / "runbooks").iterdir()):
            (place / "runbooks" / directory.name).symlink_to(directory)
        variables = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "evidence_directory": f"{place}/evidence",
            "evidence_lock_file": f"{place}/host/runbook.lock",
            "evidence_records_hosts": [],
            "served_networks": ["198.51.100.0/24"],
        } | variables
        groups = {
            "zones": {"children": {"region_east": {"hosts": {"one": {"zone": "a"}}}}},
            "operations": {"hosts": {"one": {}}},
        }
        (place / "hosts.yml").write_text(yaml.safe_dump({"all": {"vars": variables, "children": groups}}))
        (place / "group_vars/all").mkdir(parents=True)
        vault = VaultLib().encrypt("vault_word: sesame", VaultSecret(VAULT_PASSWORD.encode()), vault_id="prod")
        (place / "group_vars/all/vault.yml").write_bytes(vault)
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
        self.env |= {"PATH": f"{BIN}:{os.environ['PATH']}", "HOME": str(place)}

    def runner(self, options: str, prompts: dict[str, str]) -> list[str]:
        """Return an ansible-runner command that runs the runbook as AWX would.

        `prompts` maps each expected prompt to its answer.
        """
        (private := self.place / "runner/env").mkdir(parents=True)
        (private / "passwords").write_text(json.dumps(prompts))
        (private / "extravars").write_text(REASON)
        (private / "settings").write_text("job_timeout: 150")
        where = [f"--project-dir={self.root}", f"--playbook={self.file}", f"--inventory={self.place}/hosts.yml"]
        return [f"{BIN}/ansible-runner", "run", str(private.parent), *where, f"--cmdline={options}"]

    def run(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command, cwd=self.root, env=self.env, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )

    def assert_cleaned_up(self, done: subprocess.CompletedProcess[str]) -> None:
        output = (
            done.stdout + done.stderr + "".join(log.read_text() for log in self.place.glob("evidence/*/put_back.log"))
        )
        assert done.returncode == 2 and (self.place / "lifted").exists(), output
        assert (self.place / "lifted").read_text() == "sesame 198.51.100.0/24"
        [record] = self.place.glob("evidence/*/record.json")
        assert (
            "lock_left_on" not in json.loads(record.read_text())["facts"]
            and not (self.place / "host/runbook.lock").exists()
        ), output
        assert VAULT_PASSWORD not in output + record.read_text()

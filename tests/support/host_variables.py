"""Resolve variables as each host's tasks see them, including those derived in playbooks/group_vars."""

import json
from pathlib import Path
from typing import Any

import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook

SHOW = """
- hosts: zones:operations
  gather_facts: false
  connection: local
  vars: {ansible_python_interpreter: "{{ ansible_playbook_python }}"}
  tasks:
    - ansible.builtin.copy:
        content: "{{ found | to_json }}"
        dest: "{{ out }}/{{ inventory_hostname }}"
        mode: "0600"
      vars:
        found: >-
          {%- set found = {} -%}
          {%- for name in names -%}
            {%- set _ = found.update({name: lookup('ansible.builtin.vars', name)}) -%}
          {%- endfor -%}
          {{ found }}
"""


def add_vault(inventory: Path) -> None:
    """Add an unencrypted vault with every secret that playbooks/secrets.yml generates."""
    [play] = yaml.safe_load((ROOT / "playbooks/secrets.yml").read_text())
    (inventory / "group_vars/all").mkdir(parents=True, exist_ok=True)
    secrets = {name: f"a long secret for {name}" for name in play["vars"]["names"]} | dict.fromkeys(
        play["vars"]["names_previous"], ""
    )
    (inventory / "group_vars/all/vault.yml").write_text(yaml.safe_dump(secrets | {"vault_app_api_tokens": []}))


def resolve(inventory: Path, names: str, place: Path, **given: Any) -> dict[str, dict[str, Any]]:
    """Return {host: {name: value}}. `place` is an empty directory; `given` is passed as extra variables."""
    out = place / "out"
    out.mkdir(parents=True)
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (place / "show.yml").write_text(SHOW)
    done = playbook(
        place / "show.yml", "-i", inventory, "-e", json.dumps(given | {"names": names.split(), "out": str(out)})
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return {path.name: json.loads(path.read_text()) for path in out.iterdir()}

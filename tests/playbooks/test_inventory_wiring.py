"""playbooks/group_vars (the wiring) derives the host variables that an inventory leaves unset.

Released inventories must still work.
"""

import functools
import json
import re
import shutil
import tempfile
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.releases import export


def released_inventories() -> dict[str, str]:
    """The first release's inventories, file by file."""
    with tempfile.TemporaryDirectory() as directory:
        top = export("f06a5c5:inventories", Path(directory), "*/hosts.yml", "*/state.py", "*/group_vars/*")
        return {str(file.relative_to(top)): file.read_text() for file in sorted(top.rglob("*")) if file.is_file()}


RELEASED = released_inventories()
WIRING = {path.stem: yaml.safe_load(path.read_text()) for path in (ROOT / "playbooks/group_vars").glob("*.yml")}
VAULT = sorted(set(re.findall(r"\bvault_\w+", json.dumps(list(RELEASED.values())))))
#: A playbook that writes every host's resolved variables to one JSON file.
SHOW = """
- hosts: localhost
  gather_facts: false
  connection: local
  tasks:
    - ansible.builtin.copy:
        content: "{{ found | to_json }}"
        dest: "{{ out }}"
        mode: "0600"
      vars:
        found: >-
          {%- set all = {} -%}
          {%- for host in groups.all -%}
          {%- set own, known = {}, hostvars[host] -%}
          {%- for name in names if name in known -%}{%- set _ = own.update({name: known[name]}) -%}{%- endfor -%}
          {%- set _ = all.update({host: own}) -%}
          {%- endfor -%}
          {{ all }}
"""
#: Variables whose values in the example inventory were deliberately changed after the first release.
CHANGED_SINCE_RELEASE = {"baseline_sysctl", "logs_service_events", "pki_renew_before_days"}
HostVariables = dict[str, dict[str, Any]]


class Checkout:
    """A minimal checkout: inventories/, and .lab with the lab's secrets."""

    def __init__(self, root: Path) -> None:
        self.root = root
        secrets = root / ".lab/secrets"
        secrets.mkdir(parents=True)
        for name in set(re.findall(r"/secrets/(\w+)", json.dumps(RELEASED))):
            (secrets / name).write_text(f"the lab's {name}")
        (secrets / "api_tokens.json").write_text("[]")

    def add(self, name: str, environment: str, released: bool) -> Path:
        """Copy an inventory from the first release or the current tree to inventories/`name`."""
        place = self.root / "inventories" / name
        if released:
            for path, text in RELEASED.items():
                if path.startswith(f"{environment}/"):
                    file = place / path.removeprefix(f"{environment}/")
                    file.parent.mkdir(parents=True, exist_ok=True)
                    file.write_text(text)
                    file.chmod(0o755 if file.suffix == ".py" else 0o644)
        else:
            shutil.copytree(ROOT / "inventories" / environment, place)
        if environment == "production":
            (place / "group_vars/all/vault.yml").write_text(
                yaml.safe_dump({name: f"the vault's {name}" for name in VAULT})
            )
        return place

    def resolve(self, inventory: Path, names: list[str], wired: bool = True, **decided: Any) -> HostVariables:
        """Return each host's values for `names`. If `wired` is true, the current playbooks/group_vars is loaded too."""
        playbooks = self.root / ("wired" if wired else "alone")
        playbooks.mkdir(exist_ok=True)
        (playbooks / "show.yml").write_text(SHOW)
        if wired and not (playbooks / "group_vars").exists():
            (playbooks / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
        out = self.root / "found.json"
        given = decided | {
            "names": names,
            "out": str(out),
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        }
        done = playbook(playbooks / "show.yml", "-i", inventory, "-e", json.dumps(given))
        assert done.returncode == 0, done.stdout + done.stderr
        text = out.read_text().replace(str(inventory), "INVENTORY")
        return json.loads(text)


@pytest.fixture
def place(tmp_path: Path) -> Checkout:
    return Checkout(tmp_path)


def released_names(environment: str) -> list[str]:
    files = [
        yaml.safe_load(text) or {} for path, text in RELEASED.items() if path.startswith(f"{environment}/group_vars")
    ]
    return sorted({name for variables in files for name in variables})


def differing(one: HostVariables, other: HostVariables) -> dict[str, tuple[Any, Any]]:
    """Return {"host variable": (first value, second value)} for the values that differ."""
    return {
        f"{host} {name}": (value, other[host].get(name, "none"))
        for host, variables in one.items()
        for name, value in variables.items()
        if name not in CHANGED_SINCE_RELEASE and value != other[host].get(name, "none")
    }


@pytest.mark.parametrize("environment", ["production", "lab"])
def test_host_variables_are_unchanged_since_the_first_release(place, environment):
    """The first release's inventory and today's shorter one must both resolve to the values that the first release
    had.
    """
    names = released_names(environment)
    then = place.add("then", environment, released=True)
    (place.root / "state/pki").mkdir(parents=True)  # older deployments keep their CA in the state directory
    resolve = functools.partial(place.resolve, production_state_dir=str(place.root / "state"))
    alone = resolve(then, names, wired=False)
    assert len(alone) > 4 and sum(map(len, alone.values())) > 500
    assert differing(alone, resolve(then, names)) == {}
    if environment == "production":  # the current lab inventory is generated by init, so it is not compared
        now = place.add("now", environment, released=False)
        # the first release had no monitoring
        assert differing(alone, resolve(now, names, monitoring_wanted=False)) == {}


def test_inventory_variables_override_derived_ones(place):
    """Even the inventory's group_vars/all must win, although Ansible normally ranks it below the playbooks'
    group_vars.
    """
    names = sorted({name for variables in WIRING.values() for name in variables})
    mine = place.add("mine", "production", released=False)
    decided = {name for path in mine.glob("group_vars/*/*.yml") for name in yaml.safe_load(path.read_text()) or {}}
    own = {name: f"my own {name}" for name in names if name not in decided}
    (mine / "group_vars/all/own.yml").write_text(yaml.safe_dump(own))
    assert len(own) > 80
    for host, found in place.resolve(mine, sorted(own)).items():
        assert found == own, host


def test_the_example_does_not_repeat_derived_variables():
    for path in (ROOT / "inventories/production/group_vars").glob("*/*.yml"):
        again = {
            name
            for name, value in (yaml.safe_load(path.read_text()) or {}).items()
            if any(variables.get(name) == value and "{{" in str(value) for variables in WIRING.values())
        }
        assert not again, path

"""Every boolean and numeric role variable behaves the same when given as a string, in all templates, conditions and
arguments.
"""

import json
import shutil
import sys
from collections.abc import Callable
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import filter_loader, init_plugin_loader
from ansible.template import Templar, trust_as_template
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from tests.support import ROOT, plans
from tests.support.role_sources import load, role_tasks, roles, specs, templates
from tests.support.service.statuses import AWAY

#: A host that has nodes and is also a name server.
HOST = "d1.west.example.net"
OPTIONS = {name: option["type"] for role in roles(ROOT) for name, option in specs(role).items()}
BOOLEANS = {name for name, kind in OPTIONS.items() if kind == "bool"}
NUMBERS = {name for name, kind in OPTIONS.items() if kind in ("int", "float")}
NODE = {"name": "db_g1", "node": "db_g1", "address": "192.0.2.1", "port": 6379, "region_epoch": 3}
#: Registered results of earlier tasks: empty, unless FACTS has a value.
EMPTY_RESULT = {"changed": False, "rc": 0, "stdout": "", "stdout_lines": [], "results": []}
FACTS: dict[str, Any] = {
    "drill_report_result": {"stdout": '{"rto_seconds": 12.5}'},
    "__dns_failover_asked": {"answers": [{"epoch": 7}]},
    "drill_isolation_seconds": 240,
    "drill_missing_credentials": ["a token file"],
    "__drill_extracts": {"files": []},
    "__evidence_stale": "Pull first.",
    "__pki_trusted": {"stdout": "the certificate of another CA"},
    "__redis_node_observed": {"nodes": [{"name": "db_g1", "role": None, "recorded_role": None}]},
    "region_status": plans.status("west", {"db_g1": AWAY}, {}),
    "__region_unreached": ["a1.east.example.net"],
    "__restore_epoch": 3,
    "ansible_play_hosts": [],
    "dns_failover_epoch": 3,
    "item": NODE | {0: {"stat": {"exists": False}}, 1: {"stdout": "a run"}},
    "monitoring_fault": {"kind": "power", "at": "2026-05-01T10:14:59.000Z"},
    "recovery_plan": plans.recovery(),
    "restore_undo": "a run",
    "verify_monitors": [],
    "verify_node_zones": ["a", "b", "c"],
    "verify_runbooks_directory": str(ROOT / "runbooks"),
    "witness_clients_follow": True,
    "witness_logins_match": True,
}


@pytest.fixture(scope="module")
def render(tmp_path_factory) -> Callable[[dict[str, Any]], dict[tuple[str, str], str]]:
    """A function that renders all Jinja with a boolean or numeric variable, and returns {(file, text): result}.

    It uses the variables of inventories/production, with the given overrides.
    """
    place = tmp_path_factory.mktemp("values") / "production"
    shutil.copytree(ROOT / "inventories/production", place)
    names = {name for name in OPTIONS if "password" in name or "secret" in name or "passphrase" in name}
    secrets: dict[str, Any] = {f"vault_{name}": f"a long secret for {name}" for name in names}
    secrets["vault_app_api_tokens"] = [
        {"name": role, "role": role, "sha256": "0" * 64} for role in ("read", "write", "admin")
    ]
    (place / "group_vars/all/vault.yml").write_text(yaml.safe_dump(secrets))

    init_plugin_loader()
    loader = DataLoader()
    loader.set_basedir(str(ROOT / "playbooks"))
    inventory = InventoryManager(loader=loader, sources=[str(place / "hosts.yml")])
    context = {}
    filter_loader.add_directory(str(ROOT / "roles/_common/filter_plugins"))
    for role in roles(ROOT):
        context |= loader.load_from_file(str(role / "defaults/main.yml"), trusted_as_template=True) or {}
    variables = VariableManager(loader=loader, inventory=inventory)
    context |= variables.get_vars(host=inventory.get_host(HOST)) | {"hostvars": HostVars(inventory, variables, loader)}
    for role in roles(ROOT):
        for path in role.glob("vars/main.yml"):
            context |= loader.load_from_file(str(path), trusted_as_template=True) or {}
        for _, task in role_tasks(role):
            context |= {task["register"]: EMPTY_RESULT} if "register" in task else {}
            context |= {name: trusted(value) for name, value in task.get("vars", {}).items()}
    context |= {
        "ansible_managed": "",
        "ansible_check_mode": False,
        "ansible_playbook_python": sys.executable,
        "playbook_dir": str(ROOT / "playbooks"),
    }
    context |= {
        "ansible_search_path": [str(role) for role in roles(ROOT)],
        "role_path": str(ROOT / "roles/backup"),
        **FACTS,
    }
    readers = {*BOOLEANS, *NUMBERS, "lookup('derived'"}
    wanted = [(file, text) for file, text in templates(ROOT) if any(name in text for name in readers)]

    def rendered(given: dict[str, Any]) -> dict[tuple[str, str], str]:
        templar = Templar(loader=loader, variables=context | given)
        results = {}
        for file, text in wanted:
            try:
                results[file, text] = json.dumps(templar.template(trust_as_template(text)), default=str)
            except AnsibleError as error:
                results[file, text] = f"failed: {error}"
        return results

    return rendered


def trusted(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: trusted(each) for key, each in value.items()}
    if isinstance(value, list):
        return [trusted(each) for each in value]
    return trust_as_template(value) if isinstance(value, str) else value


@pytest.mark.parametrize(
    ("typed", "text"),
    [
        (False, "false"),
        *(
            pytest.param(*pair, marks=pytest.mark.long)
            for pair in ((True, "Yes"), (True, "true"), (False, "off"), (False, "0"))
        ),
    ],
)
def test_booleans_given_as_strings_render_the_same(render, typed, text):
    wanted, found = (render(dict.fromkeys(BOOLEANS, value)) for value in (typed, text))
    assert {place: found[place] for place in found if found[place] != wanted[place]} == {}


@pytest.mark.parametrize(
    ("typed", "text"), [(8, "08"), *(pytest.param(*pair, marks=pytest.mark.long) for pair in ((7, "7"), (3000, "3e3")))]
)
def test_numbers_given_as_strings_render_the_same(render, typed, text):
    wanted, found = (render(dict.fromkeys(NUMBERS, value)) for value in (typed, text))
    assert {place: found[place] for place in found if found[place] != wanted[place]} == {}


def test_every_variable_is_rendered_successfully_at_least_once(render):
    """The tests above prove nothing for a template that fails to render.

    If this fails, add the missing value to FACTS.
    """
    results = render({})
    good = " ".join(text for (_, text), result in results.items() if not result.startswith("failed: "))
    failed = {place: result for place, result in results.items() if result.startswith("failed: ")}
    assert {name for name in BOOLEANS | NUMBERS if name not in good} == set(), failed


def test_the_variable_discovery_finds_booleans_and_numbers():
    assert len(BOOLEANS) >= 10 and len(NUMBERS) >= 50
    assert load(ROOT / "roles/app/defaults/main.yml")["app_replicas"] == 2

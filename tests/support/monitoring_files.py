"""Render the monitoring role's configuration files, and run Debian's Prometheus tools on them."""

import json
import subprocess
from pathlib import Path
from typing import Any

import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook

DEBIAN = ROOT / ".venv/debian"
ROLE = ROOT / "roles/monitoring"
RECEIVERS = [{"name": "critical", "webhook_configs": [{"url": "http://127.0.0.1:1/wake"}]}, {"name": "warning"}]
TEMPLATES = (
    "prometheus.yml",
    "scrape.yml",
    "settings.yml",
    "rules.yml",
    "alertmanager.yml",
    "blackbox.yml",
    "cluster.yml",
    "amtool.yml",
    "prometheus.env",
    "alertmanager.env",
)


def run_tool(package: str, name: str, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([DEBIAN / package / "usr/bin" / name, *arguments], capture_output=True, text=True)


def render_config(place: Path, **more: Any) -> Path:
    """Render the role's templates for the lab's first monitor, using the lab inventory and playbooks/group_vars."""
    given = {
        "monitoring_wanted": True,
        "witness_wanted": False,  # override the inventory, in case a running lab has enabled the witness
        "monitoring_password": "people's",
        "monitoring_receivers": RECEIVERS,
        "monitoring_heartbeat_url": "http://127.0.0.1:1/beat",
        "__monitoring_templates": {},
    } | more
    tasks: list[dict[str, Any]] = [
        {"ansible.builtin.include_vars": str(ROLE / f"{part}/main.yml")} for part in ("vars",)
    ]
    tasks += [
        {"ansible.builtin.template": {"src": str(ROLE / f"templates/{name}.j2"), "dest": str(place / name)}}
        for name in TEMPLATES
    ]
    local = {
        "ansible_connection": "local",
        "ansible_become": False,
        "ansible_python_interpreter": "{{ ansible_playbook_python }}",
    }
    defaults = yaml.safe_load((ROLE / "defaults/main.yml").read_text())
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (place / "play.yml").write_text(yaml.safe_dump([{"hosts": "lab-ops1", "gather_facts": False, "tasks": tasks}]))
    wired = [yaml.safe_load((ROOT / f"playbooks/group_vars/{name}.yml").read_text()) for name in ("all", "monitors")]
    own = {name: value for name, value in defaults.items() if not any(name in held for held in wired)}
    done = playbook(place / "play.yml", "-i", ROOT / "inventories/lab", "-e", json.dumps(own | local | given))
    assert done.returncode == 0, done.stdout + done.stderr
    return place

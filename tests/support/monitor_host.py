"""A monitor for tests: Debian's Alertmanager and amtool on loopback, behind stand-ins for systemctl and journalctl."""

import json
import os
import shlex
import subprocess
from pathlib import Path

import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.local_servers import free_port
from tests.support.missing_programs import require
from tests.support.programs import succeeded, write_program
from tests.support.role_modules import load

Monitor = load("monitoring", "monitoring_ask", "module_utils").Monitor
PACKAGE = ROOT / ".venv/debian/prometheus-alertmanager"
ROLE = ROOT / "roles/monitoring"
LOCAL = {
    "ansible_connection": "local",
    "ansible_become": False,
    "ansible_python_interpreter": "{{ ansible_playbook_python }}",
}
#: Variables that every entry point of role monitoring requires.
REQUIRED = {
    "monitoring_monitors": [],
    "monitoring_hosts": [],
    "monitoring_domain": "localhost",
    "monitoring_password": "p" * 16,
}
SYSTEMCTL = Path(__file__).with_name("alertmanager_systemctl.sh")


def install(place: Path) -> str:
    """Write wrappers and stubs for a monitor's programs, and return a PATH that includes them.

    The wrappers mount the package's files on /usr/share, where Debian's builds look for their default templates.
    """
    require("unshare", PACKAGE)
    (place / "bin").mkdir()
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    mounted = [
        "unshare",
        "--mount",
        *user,
        "sh",
        "-c",
        'mount --bind "$0" /usr/share && exec "$@"',
        f"{PACKAGE}/usr/share",
    ]
    for name in ("amtool", "prometheus-alertmanager"):
        write_program(place / "bin" / name, f'#!/bin/sh\nexec {shlex.join(mounted)} {PACKAGE}/usr/bin/{name} "$@"\n')
    write_program(place / "bin/systemctl", SYSTEMCTL.read_text())
    write_program(place / "bin/journalctl", f"#!/bin/sh\ncat {place}/log\n")
    return f"{place}/bin:{os.environ['PATH']}"


def render(place: Path, path: str, **variables) -> None:
    """Run role monitoring's validation of the receivers, then render its Alertmanager configuration into `place`."""
    (place / "templates").mkdir()
    tasks = [
        {"ansible.builtin.include_role": {"name": "monitoring", "tasks_from": "receivers", "public": True}},
        *(
            {"ansible.builtin.template": {"src": f"{ROLE}/templates/{name}.j2", "dest": f"{place}/{name}"}}
            for name in ("alertmanager.yml", "alertmanager.env")
        ),
        {
            "ansible.builtin.copy": {"content": "{{ item.value }}", "dest": f"{place}/templates/{{{{ item.key }}}}"},
            "loop": "{{ __monitoring_templates | dict2items }}",
        },
    ]
    (place / "ours").mkdir()
    (place / "ours/templates").symlink_to(ROLE / "templates")
    (place / "ours/play.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    # JSON cannot express YAML's !unsafe tag. Tests write it as a string prefix, which is moved outside the quotes here.
    hosts = json.dumps({"all": {"hosts": {"monitor": LOCAL | REQUIRED | variables}}}, ensure_ascii=False)
    (place / "hosts.yml").write_text(hosts.replace('"!unsafe ', '!unsafe "'))
    succeeded(playbook(place / "ours/play.yml", "-i", place / "hosts.yml", PATH=path))


class Alertmanager:
    """An Alertmanager configured by `place`/alertmanager.yml. Start it with `systemctl("restart")`."""

    def __init__(self, place: Path, *options: str) -> None:
        self.place, address = place, f"127.0.0.1:{free_port()}"
        own = ["--config.file=alertmanager.yml", "--storage.path=data", f"--web.listen-address={address}"]
        (place / "options").write_text(" ".join([*own, *options]))
        self.api = Monitor(f"http://{address}", "holdfast", "unused", "")
        self.ready = Monitor(f"http://{address}/-/ready", "holdfast", "unused", "")

    def systemctl(self, verb: str) -> None:
        subprocess.run([self.place / "bin/systemctl", verb], check=True)

    @property
    def pid(self) -> str:
        return (self.place / "pid").read_text()

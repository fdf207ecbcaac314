"""The stage: a harness that runs the real runbooks under ansible-playbook, with stub roles that only log their calls.

A test can make any call fail or any host unreachable, and see within seconds which phases run. Role `evidence` is real,
except for its changes to hosts.
"""

import concurrent.futures
import functools
import itertools
import json
import shutil
from pathlib import Path
from typing import Any

import yaml
from holdfast_ops.hosts.replacement import replacement_steps

from tests.support import ROOT, plans
from tests.support.loaded_ansible import playbook
from tests.support.role_modules import copy_common
from tests.support.role_sources import IMPORT, located_plays, runbook_plays, runbooks, tasks

CONCURRENT_RUNS = 2
HOSTS = {"a1": "east", "b1": "east", "d1": "west", "o1": ""}
#: Valid arguments for each runbook. `confirm` answers the confirmation prompt.
RUNBOOK_ARGUMENTS: dict[str, dict[str, Any]] = {
    "change_zones": {"confirm": "east"},
    "deploy": {},
    "dr_failover": {"to": "west", "confirm": "west", "accept_unfenced": "east"},
    "dr_failback": {"to": "east", "confirm": "east"},
    "dr_follow": {"to": "east", "confirm": "east"},
    "find_slow": {"out": "a1/db_g1", "confirm": "a1/db_g1"},
    "heal_data": {"confirm": "east"},
    "open_region": {"to": "east", "confirm": "east", "accept_unfenced": "west"},
    "recover": {"confirm": "east"},
    "replace_host": {"host": "b1", "confirm": "b1"},
    "restore_drill": {},
    "restore_key": {"mode": "cp", "key": "k", "to": "2026-05-01T10:14:59Z", "write": "yes", "confirm": "k"},
    "restore_node": {"host": "a1", "node": "db_g1", "to": "newest", "confirm": "db_g1"},
    "restore_region": {"to": "2026-05-01T10:14:59Z", "confirm": "east"},
    "roll_back": {"to": "previous"},
    "switch_format": {"confirm": "switch"},
    "update_hosts": {"confirm": "update"},
    "rotate_certificates": {"renew": "leaves", "confirm": "leaves"},
    "rotate_secrets": {"stage": "use", "confirm": "use"},
    "zone_drill": {
        "drill_zone": "b",
        "confirm": "b",
        "drills_allowed": True,
        "evidence_drill": False,  # the stub roles start no probe, so there is nothing to measure
        "drill_zone_target": plans.zone_drill("b"),  # in ROLE_FACTS, it would turn every drill into a zone drill
    },
}
ROTATION = plans.rotation("use", ["tokens"])
#: Facts that the real roles would set.
ROLE_FACTS: dict[str, Any] = {
    "region_promotion_plan": plans.promotion(),
    "app_layout": {"variables": {"app_witness": ""}, "secrets_hash": ""},
    "data_format_host_state": {"format": 1},
    "drill_current_values": {"stdout_lines": ["{}"]},
    "drill_missing_credentials": [],
    "region_status": plans.STANDBY,
    "region_switchover_supported": True,
    "region_unused_epoch": 0,
    "region_opening_plan": plans.reopening(),
    "region_differences": {"healable": 1, "unread": {}, "causes": []},
    "restore_region_planned": plans.restore(RUNBOOK_ARGUMENTS["restore_region"]["to"]),
    "recovery_planned": plans.recovery(),
    "restore_region_included_nodes": ["db_g1"],
    "restore_region_pending_nodes": ["db_g1"],
    "restore_region_active_epoch": plans.EPOCH,
    "restore_region_needs_fence": True,
    "rotation_selected_kinds": ROTATION["kinds"],
    "rotation_planned_steps": ROTATION["steps"],
    "rotation_steps_to_run": ROTATION["steps"],
    "rotation_store_result": ROTATION,
    "backup_drill_results": [],
    "drill_client_timings": {},
    "drill_zone_steps": ["isolate b1"],
    "versions_source": plans.version("3f2a91c2-5b1e0c"),
    "versions_requested": plans.version("3f2a91c2-5b1e0c"),
    "versions_target": plans.version("9c1d0000-5b1e0c"),
    "versions_rollout_needed": True,
    "versions_canary_host": "a1",
    "versions_outdated_images": ["app", "edge"],
    "membership_change": plans.membership(
        before=plans.layout(east=["a1", "b1", "a1", "c1", "c1"], west=["d1"] * 5),
        after=plans.REGIONS,
    ),
    "slow_plan": plans.slow_host(),
    "upkeep_replace_plan": plans.replacement("b1"),
    "upkeep_update_plan": plans.update("a1", "o1"),
    "upkeep_replace_steps": replacement_steps(plans.replacement("b1"), plans.ADDRESSES["b1"], []),
}


def entries(play: dict[str, Any]) -> list[str]:
    """The roles' entry points that a play calls, as `<role>/<tasks_from>`."""
    used = [
        task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role")
        for task in tasks(play.get("tasks"))
    ]
    return [f"{role['name']}/{role.get('tasks_from', 'main')}" for role in used if role]


@functools.cache
def plays(runbook: str) -> list[dict[str, Any]]:
    """The runbook's plays, including those that it imports from runbooks/."""
    return runbook_plays(ROOT / f"runbooks/{runbook}.yml")


def phase_of(play: dict[str, Any]) -> str:
    return str(play["name"]).partition(":")[0]


@functools.cache
def play_positions(runbook: str) -> list[str]:
    """Where each play begins, as `<file name>:<line>`. An imported playbook's position is that of its stub."""
    return [
        f"{Path(play.get(IMPORT, file)).name}:{line}"
        for file, line, play in located_plays(ROOT / f"runbooks/{runbook}.yml")
    ]


class Run:
    """The result of a run: exit code, output, role calls and run records."""

    def __init__(self, runbook: str, code: int, output: str, place: Path) -> None:
        self.code, self.runbook, self.output = code, runbook, " ".join(output.split())
        called = (place / "called").read_text().splitlines() if (place / "called").exists() else []
        #: Where each play begins.
        self.begin = begin = play_positions(runbook)
        #: (play's index in `plays`, entry point, host), in the order of the calls.
        self.called = [
            (begin.index(position), entry, host)
            for position, entry, host in (each.split("|") for each in called)
            if position in begin
        ]
        undone = (place / "undone").read_text().splitlines() if (place / "undone").exists() else []
        #: The entry points that the rollback called, in order.
        self.undone = [entry for entry, _ in itertools.groupby(each.split("|")[1] for each in undone)]
        self.reached = sorted({play for play, _, _ in self.called})
        self.records = [
            json.loads(path.read_text()) | {"run": path.parent.name} for path in place.glob("evidence/*/record.json")
        ]

    def hosts(self, play: int) -> list[str]:
        """The hosts on which a play called a role, ordered by their first call."""
        return list(dict.fromkeys(host for number, _, host in self.called if number == play))

    def first_call(self, play: int) -> tuple[str, str]:
        """Return (call, host) for the play's first role call, on the last host that made it.

        `run(broken=call)` makes that call fail.
        """
        first = next(entry for number, entry, _ in self.called if number == play)
        host = [host for number, entry, host in self.called if (number, entry) == (play, first)][-1]
        return f"{self.begin[play]}|{first}|{host}", host


class Stage:
    def __init__(self, place: Path, **environment: str) -> None:
        self.place, self.numbers = place, itertools.count()
        (place / "bin").mkdir(parents=True)
        for program in ("ansible", "ansible-playbook"):  # the callback plugin finds these next to argv[0]
            (place / "bin" / program).write_text(f'#!/bin/sh\nexec "{ROOT}/.venv/bin/{program}" "$@"\n')
        (place / "bin/ansible").write_text(
            '#!/bin/sh\necho "$@" >> "$STAGE/freed"; for host in $(echo "$1" | tr , " "); do echo "$host | CHANGED"; '
            "done\n"
        )
        for program in (place / "bin").iterdir():
            program.chmod(0o755)
        shutil.copytree(Path(__file__).with_name("stage_plugins"), place, dirs_exist_ok=True)
        self._roles()
        self.env = {
            "ANSIBLE_ACTION_PLUGINS": f"{place}/actions",
            "ANSIBLE_STRATEGY_PLUGINS": f"{place}/strategies",
            "ANSIBLE_STRATEGY": "here",
            "ANSIBLE_ROLES_PATH": f"{place}/roles",
            "STAGE": str(place),
        } | environment

    def _roles(self) -> None:
        roles = self.place / "roles"
        shutil.copytree(ROOT / "roles/evidence", roles / "evidence")
        opened = roles / "evidence/tasks/open.yml"
        opened.write_text(
            yaml.safe_dump([task for task in yaml.safe_load(opened.read_text()) if "ansible.builtin.file" not in task])
        )
        (roles / "evidence/meta/argument_specs.yml").unlink()  # validation would add a task per call and host
        shutil.copytree(ROOT / "roles/network", roles / "network")
        shutil.copytree(ROOT / "roles/region/library", roles / "region/library")
        for name in ("tasks/reach.yml", "vars/main.yml"):
            (roles / "region" / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / "roles/region" / name, roles / "region" / name)
        copy_common(roles)
        used = {entry for path in runbooks(ROOT) for play in plays(path.stem) for entry in entries(play)}
        used |= {
            entry
            for path in ROOT.glob("runbooks/tasks/*.yml")
            for entry in entries({"tasks": yaml.safe_load(path.read_text())})
        }
        used |= {
            "region/reopen",
            "firewall/rejoin",
            "restore/remove",
            "safeguards/any_serving",
            "dns_failover/observe",
            "dns_failover/observe_there",
        }
        for role, entry in (one.split("/") for one in sorted(used)):
            if role != "evidence" and (role, entry) not in (("region", "reach"), ("dns_failover", "reach")):
                self._role(role, entry, *([REGISTER_UNDO] if entry == "remember" else []))
        self._role("safeguards", "compare")
        (roles / "safeguards/tasks/keep.yml").write_text("[]")
        shutil.copy(ROOT / "roles/dns_failover/tasks/reach.yml", roles / "dns_failover/tasks")
        for folder in ("vars", "action_plugins", "library", "defaults"):
            shutil.copytree(ROOT / "roles/dns_failover" / folder, roles / "dns_failover" / folder)

    def _role(self, role: str, entry: str, *more: dict[str, Any]) -> None:
        path = self.place / f"roles/{role}/tasks/{entry}.yml"
        path.parent.mkdir(parents=True, exist_ok=True)
        stand_in = {"name": f"Stand in for {role}/{entry}", "call": {"entry": f"{role}/{entry}"}}
        path.write_text(json.dumps([stand_in, *({"name": "Go on", **task} for task in more)]))

    def _file(self, runbook: str) -> Path:
        """Return the runbook's path. If it imports from playbooks/, return a copy that imports stubs instead.

        Calls are attributed to plays by file name and line. Each stub's play starts on the same line as its import.
        """
        file, place = ROOT / f"runbooks/{runbook}.yml", self.place / "copies" / runbook
        located = list(located_plays(file))
        imports = [(play[IMPORT], line) for _, line, play in located if IMPORT in play]
        if not imports:
            return file
        if not place.exists():
            (place / "playbooks").mkdir(parents=True)
            (place / "runbooks").mkdir()
            for name, begin in imports:
                play = {
                    "name": "All is as it should be",
                    "hosts": "zones:operations",
                    "tasks": [{"name": "Play it", "call": {"entry": f"playbooks/{Path(name).stem}"}}],
                }
                (place / "runbooks" / name).resolve().write_text("\n" * (begin - 1) + json.dumps([play]))
            for source in {source for source, _, _ in located}:
                shutil.copy(source, place / "runbooks")
        return place / "runbooks" / file.name

    def _inventory(self, place: Path, dead: tuple[str, ...]) -> Path:
        def host(name: str) -> dict[str, Any]:
            region = HOSTS[name]
            known = {
                "region": region,
                "region_other": "west" if region == "east" else "east",
                "ansible_connection": "local",
            }
            known["restore_region_side"] = "restored" if region == "east" else "standing_by"
            known["region_is_active"] = region == "east"
            known["redis_node_roles"] = {"db_g1": "primary" if region == "east" else "replica"}
            # All hosts run on this machine, so keep their files out of its system paths. Only a host variable can
            # override the paths in the runbooks' group_vars.
            known |= {
                "evidence_records_directory": f"{place}/records",
                "evidence_metrics_directory": f"{place}/metrics",
            }
            return known | {"ansible_host": "127.0.0.1", "ansible_port": 1}

        regions = {
            f"region_{region}": {"hosts": {n: host(n) for n, r in HOSTS.items() if r == region}}
            for region in ("east", "west")
        }
        variables = ROLE_FACTS | {
            "stage_directory": str(place),
            "dead": dead,
            "broken": "",
            "ansible_become": False,
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            "evidence_directory": f"{place}/evidence",
            "drill_directory": str(place),
            "drill_urls": {},
            "monitoring_away": "east",
            "backup_wanted": True,
            "acme_names": ["cp.example.net"],
            "acme_orders_here": "{{ inventory_hostname == 'o1' }}",
            "upkeep_nodes": ["db_g2"],
            "monitors_there": ["o1"],
            "rotation_handout_directory": "tokens",
            "restore_host_nodes": [{"name": "db_g1", "host": "a1"}],
            "region_nodes": [
                {"name": "db_g1", "host": "a1"},
                {"name": "db_g2", "host": "b1"},
                {"name": "db_g3", "host": "a1"},
            ],
            "dns_failover_observed": {"answers": False, "server": "192.0.2.1", "region": ""},
            "dns_failover_provider": "rfc2136",
        }
        children = {
            "zones": {"children": regions},
            "operations": {"hosts": {"o1": host("o1")}},
            "name_servers": {"hosts": {"o1": {}, "d1": {}}},
        }
        inventory = {"all": {"vars": variables, "children": children}}
        (place / "hosts.yml").write_text(yaml.dump(inventory, Dumper=yaml.CSafeDumper))
        return place / "hosts.yml"

    def run(
        self, runbook: str, *options: str, dead: tuple[str, ...] = (), without: tuple[str, ...] = (), **more: Any
    ) -> Run:
        """Run a runbook.

        `dead` lists unreachable hosts, `without` lists arguments to omit, and `broken` names a call that fails.

        `broken` can also be an entry point. `signals` maps entry points to the signal that the run receives when they
        are called. `lost_at` is [entry point, host]: the call at which that host becomes unreachable.
        """
        place = self.place / str(next(self.numbers))
        (place / "evidence").mkdir(parents=True)
        given = {"reason": "a run on a stage", **RUNBOOK_ARGUMENTS.get(runbook, {}), **more}
        for argument in without:
            given.pop(argument, None)
        arguments = [self._file(runbook), "-i", self._inventory(place, dead), "-e", json.dumps(given), *options]
        done = playbook(*arguments, program=self.place / "bin/ansible-playbook", **self.env)
        return Run(runbook, done.returncode, done.stdout + done.stderr, place)

    def runs(self, runbook: str, each: list[dict[str, Any]]) -> list[Run]:
        """Run the runbook once per set of arguments, two runs at a time."""
        self._file(runbook)  # create the runbook's copy first, so that the threads do not race to create it
        with concurrent.futures.ThreadPoolExecutor(CONCURRENT_RUNS) as pool:
            return list(pool.map(lambda more: self.run(runbook, **more), each))

    @functools.cache  # noqa: B019 - a stage lives as long as the tests that use it
    def clean_run(self, runbook: str) -> Run:
        """A complete run without injected failures."""
        return self.run(runbook)


def use_real_tasks(stage, role, *task_files):
    """Replace these stubs with the role's real task files, variables and plugins."""
    place, source = stage.place / "roles" / role, ROOT / "roles" / role
    for directory in ("defaults", "vars"):
        shutil.copytree(source / directory, place / directory, dirs_exist_ok=True)
    for directory in ("files", "library"):
        if (source / directory).exists() and not (place / directory).exists():
            (place / directory).symlink_to(source / directory)
    for name in task_files:
        shutil.copy(source / f"tasks/{name}.yml", place / "tasks")


#: The rollback step that role `region` registers before it closes an open zone.
REGISTER_UNDO = {
    "ansible.builtin.set_stats": {"data": {"holdfast_evidence": {"undo": [{"role": "region", "tasks_from": "reopen"}]}}}
}

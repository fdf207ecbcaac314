"""The commands of bin/lab."""

import argparse
import fcntl
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.lab import inventory, migration
from holdfast_ops.paths import LAB
from holdfast_ops.version import version

from ..progress import Report, answered
from . import delay as delays
from . import drill as drills
from . import edges, hosts, machine, nodes, rollout, secrets_files, snapshot
from .secrets_files import MONITORING_PASSWORD


def main(arguments: list[str], description: str) -> int:
    try:
        return answered(lambda: _run(arguments or ["up"], description))
    except KeyboardInterrupt:
        print(f"\nInterrupted. Run {LAB} to continue, or {LAB} down to remove the lab.")
        return 130


def _run(words: list[str], description: str) -> int:
    parser = Parser(LAB, description=description, add_help=False)
    parser.add_argument("-h", "--help", action="store_true", help="show this help message and exit")
    parser.add_argument("--version", action="store_true", help="show the version and exit")
    commands = parser.add_subparsers(title="commands", metavar="COMMAND")
    for command, text in {
        up: "create or repair the lab, then test a write and a read through every zone (default)",
        create: "create or start the hosts, with their keys and secrets; run no playbook",
        reset: "replace the lab and its data with a newly deployed one, from a snapshot if the code is unchanged",
        status: "show the hosts, their state and their addresses",
        ssh: "open a shell on a host, or run a command there",
        drill: "cut power to the active region, fail over, fail back, and show both reports",
        delay: "delay packets between the regions or the zones",
        down: "remove the hosts, network, volumes and secrets, and stop Docker if the lab started it",
    }.items():
        commands.add_parser(command.__name__, help=text, description=text, allow_abbrev=False).set_defaults(
            command=command
        )
    for name in ("up", "reset"):
        commands.choices[name].add_argument(
            "--witness", action="store_true", help="add a witness for automatic failover, until down"
        )
    kind = commands.choices["drill"].add_mutually_exclusive_group()
    kind.add_argument("--automatic", action="store_true", help="let the standby take over by itself")
    kind.add_argument("--zone", help="cut off only this zone (a, b or c), and bring it back")
    for option, text in (
        ("regions", "the regions (default: as between zones)"),
        ("zones", "the zones of east (default: 0)"),
    ):
        commands.choices["delay"].add_argument(
            f"--{option}", type=_milliseconds, metavar="MS", help=f"round-trip time between {text}"
        )
    commands.choices["status"].add_argument(
        "--json", action="store_true", help="print addresses and credential paths as JSON"
    )
    commands.choices["down"].add_argument(
        "--any", action="store_true", help="also remove a lab that another checkout created"
    )
    commands.choices["ssh"].add_argument("host", nargs="?", metavar="HOST", help="for example lab-a1")
    commands.choices["ssh"].add_argument("remote", nargs="*", metavar="COMMAND", help="passed to ssh unchanged")

    if words[0] in ("-h", "--help", "help"):
        print(parser.format_help(), end="")
        return 0
    if words[0] == "--version":
        print(f"holdfast-deploy {version()}")
        return 0
    if words[0] not in commands.choices:
        raise Problem(
            f"{LAB} has no command {words[0]!r}",
            f"choose one of {', '.join(commands.choices)}; see {LAB} --help",
            code=2,
        )
    args, unknown = parser.parse_known_args(words[:2] if words[0] == "ssh" else words)
    args.remote = words[2:]  # argparse would take the remote command's options for ours
    if unknown and args.command is drill:
        parser.error(f"drill takes no arguments but --automatic or --zone: {' '.join(unknown)}")
    if unknown and args.command is reset:
        parser.error(f"reset takes no arguments but --witness: {' '.join(unknown)}")
    if args.command is delay and (unknown or args.regions is args.zones is None):
        commands.choices["delay"].error("give --regions MS, --zones MS or both; --regions 0 removes all delay")
    if unknown:
        print(f"Warning: ignoring {' '.join(unknown)}; see {LAB} {words[0]} --help", file=sys.stderr)
    return int(args.command(args))


def _milliseconds(text: str) -> int:
    number = text.lower().removesuffix("ms").strip()
    if not number.isdecimal() or int(number) > delays.MAX_MS:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number of milliseconds from 0 to {delays.MAX_MS}")
    return int(number)


def up(args: argparse.Namespace) -> int:
    report = _checked_report("up", 10)
    try:
        lab = _create(report, _prepare_machine(report, preinstalled=True))
        if args.witness:
            inventory.add_witness()
        serving = (
            any(edges.health(edge, "cp") == "ready" for edge in edges.active(lab)) if paths.CA_FILE.exists() else False
        )
        with report.step("Run playbooks/site.yml") as step:
            step.note = rollout.converge(report, step, lab, first_time=not serving)
        with report.step("Repair nodes that lost their data") as step:
            step.note = nodes.heal(report, lab)
        with report.step("Write and read through every zone") as step:
            step.note = edges.round_trip(lab)
    except Problem as problem:
        report.fail(problem)
        return 1
    _show(lab)
    print(NEXT.format(edge=edges.active(lab)[0].url("cp")))
    return 0


def reset(args: argparse.Namespace) -> int:
    report = _checked_report("reset", 8)
    try:
        image = _prepare_machine(report, preinstalled=True)
        with report.step("Remove the lab") as step:
            step.note = hosts.remove(report, any_owner=False)
            delays.remove()
            secrets_files.remove(keep=(*snapshot.MACHINE_STATE, inventory.PREFIX_FILE.name))
        saved = snapshot.Snapshot("witness" if args.witness else "default", snapshot.source_digest(image))
        if saved.usable():
            with report.step("Restore the snapshot"):
                lab = saved.restore(report)
        else:
            report.total += 4
            lab = _create(report, image)
            if args.witness:
                inventory.add_witness()
            with report.step("Run playbooks/site.yml") as step:
                step.note = rollout.converge(report, step, lab, first_time=True)
            with report.step("Take a snapshot"):
                nodes.wait_until_healthy(lab)
                saved.save(report)
        _start_hosts(report, lab, image)
        with report.step("Write and read through every zone") as step:
            nodes.wait_until_healthy(lab)
            step.note = edges.round_trip(lab)
    except Problem as problem:
        report.fail(problem)
        return 1
    _show(lab)
    return 0


def create(_: argparse.Namespace) -> int:
    report = _checked_report("create", 7)
    try:
        _create(report, _prepare_machine(report, preinstalled=False))
    except Problem as problem:
        report.fail(problem)
        return 1
    return 0


def _checked_report(name: str, steps: int) -> Report:
    machine.check()
    _lock()
    return Report(name, steps)


def _lock() -> None:
    """Allow one bin/lab at a time, because two would create the same containers.

    The lock is released whenever the process exits.
    """
    paths.STATE.mkdir(parents=True, exist_ok=True)
    descriptor = os.open(paths.STATE / "lock", os.O_RDWR | os.O_CREAT, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Problem(
            f"another {LAB} is running", f"wait for it to finish; its log is in {paths.shown(paths.LOGS)}"
        ) from None


def _prepare_machine(report: Report, preinstalled: bool) -> str:
    """Set up Docker, the images and the Python environment. Returns the name of the host image."""
    # in parallel: the next steps do not need it
    environment = ThreadPoolExecutor(1).submit(machine.python_environment, report)
    with report.step("Start the Docker Engine") as step:
        step.note = machine.engine(report)
    with report.step("Prepare the Debian base image") as step:
        step.note = machine.base_image(report)
    with report.step("Build the host image") as step:
        image, step.note = machine.host_image(report, preinstalled)
    with report.step(f"Create the Python environment ({paths.shown(paths.VENV)})") as step:
        step.note = environment.result()
    return image


def _create(report: Report, image: str) -> hosts.Lab:
    with report.step(f"Generate the inventory and secrets ({paths.shown(paths.STATE)})") as step:
        migration.migrate()
        inventory.write()
        step.note = secrets_files.make(report)
    with report.step("Read inventories/lab") as step:
        lab = hosts.read_inventory()
        step.note = f"{len(lab.hosts)} hosts"
    _start_hosts(report, lab, image)
    return lab


def _start_hosts(report: Report, lab: hosts.Lab, image: str) -> None:
    with report.step("Start the hosts") as step:
        machine.save_overcommit()
        step.note = hosts.make(report, lab, image)
        delays.apply(report, lab)
        for name in lab.builders:
            machine.share_base_image(report, name)


def status(args: argparse.Namespace) -> int:
    lab = hosts.existing()
    if args.json:
        print(json.dumps(_as_json(lab), indent=2))
    else:
        _show(lab)
    return 0


def _as_json(lab: hosts.Lab) -> dict[str, object]:
    return {
        "hosts": {h.name: {"address": h.address, "zone": h.zone, "region": h.region} for h in lab.hosts},
        "edges": [
            {"zone": e.zone, "region": e.region, "cp": e.url("cp"), "ap": e.url("ap")} for e in edges.active(lab)
        ],
        "ca_file": str(paths.CA_FILE),
        "token_files": {role: str(paths.TOKENS / role) for role in secrets_files.ROLES},
        "monitors": [
            {"name": m.name, "url": _start_page(m), "password_file": str(MONITORING_PASSWORD)} for m in lab.monitors
        ],
        "ssh": {"user": lab.user, "key_file": str(paths.SSH_KEY), "known_hosts_file": str(paths.KNOWN_HOSTS)},
    }


def _show(lab: hosts.Lab) -> None:
    print(
        f"\n{'host':<9} {'address':<14} {'region':<7} {'zone':<5} {'state':<8} {'CP :5001':<12} {'AP :5002':<12} node"
    )
    by_address = {edge.address: edge for edge in edges.of(lab)}
    states = nodes.states(lab)
    for host in lab.hosts:
        state = "running" if hosts.running(host.name) else "stopped"
        edge = by_address.get(host.address)
        cp, ap = (edges.health(edge, "cp"), edges.health(edge, "ap")) if edge and state == "running" else ("-", "-")
        node = states.get(host.name, "-")
        print(f"{host.name:<9} {host.address:<14} {host.region:<7} {host.zone:<5} {state:<8} {cp:<12} {ap:<12} {node}")
    _show_delay(lab)
    if lab.monitors:
        print(f"\nDashboards: {'  or  '.join(map(_start_page, lab.monitors))}")
        print(f"            user holdfast, password in {paths.shown(MONITORING_PASSWORD)}")


def _start_page(monitor: hosts.Host) -> str:
    return f"https://{monitor.address}:9090/consoles/start.html"


#: Width of the command column below. The program's path may be long.
WIDTH = max(54, len(f"{LAB} ssh lab-a1 sudo holdfast health") + 2)
NEXT = f"""
Try next:
  {LAB + " ssh lab-a1 sudo holdfast health":<{WIDTH}} check the health of every zone
  {LAB + " ssh lab-a1 sudo docker ps":<{WIDTH}} list a zone's containers
  {"docker kill lab-b1; " + LAB + " status":<{WIDTH}} lose a zone; the others keep serving
  {LAB:<{WIDTH}} bring it back
  curl --cacert {paths.shown(paths.CA_FILE)} -H "Authorization: Bearer $(cat {paths.shown(paths.TOKENS)}/write)" \\
       -X PUT -d hello {{edge}}/v1/kv/greeting
  {LAB + " drill":<{WIDTH}} lose a region, fail over and fail back
  {LAB + " down":<{WIDTH}} remove the lab"""


def ssh(args: argparse.Namespace) -> int:
    if not paths.STATE.exists():
        raise Problem("there is no lab on this machine", f"sudo {LAB} creates one")
    lab = hosts.read_inventory()
    host = next((h for h in lab.hosts if h.name == args.host), None)
    if host is None:
        raise Problem(
            f"the lab has no host {args.host}" if args.host else "no host was given",
            f"{LAB} ssh HOST, with one of {', '.join(h.name for h in lab.hosts)}",
        )
    sys.stdout.flush()
    return subprocess.call([*hosts.ssh_command(lab, host), *args.remote])


def drill(args: argparse.Namespace) -> int:
    return drills.main(args.automatic) if args.zone is None else drills.lose_zone(args.zone)


def delay(args: argparse.Namespace) -> int:
    wanted = delays.Delay(args.zones if args.regions is None else args.regions, args.zones or 0)
    if wanted.regions_ms < wanted.zones_ms:
        raise Problem(
            "the regions cannot be closer than the zones",
            f"give --regions {wanted.zones_ms} or more, or leave it out",
            code=2,
        )
    report = _checked_report("delay", 1)
    try:
        lab = hosts.existing()
        with report.step("Set the packet delay"):
            delays.configure(wanted)
            delays.apply(report, lab)
    except Problem as problem:
        report.fail(problem)
        return 1
    _show_delay(lab)
    return 0


def _show_delay(lab: hosts.Lab) -> None:
    if (configured := delays.configured()) != delays.Delay():
        print(
            f"\nRound trips: {configured.regions_ms} ms between the regions, {configured.zones_ms} ms between the zones"
        )
    if names := delays.missing(lab):
        print(f"Not in effect on {', '.join(names)}; {LAB} create restores it")


def down(args: argparse.Namespace) -> int:
    if os.geteuid() != 0:
        raise Problem(f"{LAB} down removes containers, which needs root", f"sudo {LAB} down")
    _lock()
    report = Report("down", 3)
    try:
        with report.step("Remove hosts, volumes and network") as step:
            # Start Docker if needed: the hosts' containers exist even while it is stopped.
            if paths.SSH_KEY.exists() and shutil.which("dockerd"):
                machine.engine(report)
            step.note = hosts.remove(report, args.any) if machine.docker_is_running() else "no engine"
            delays.remove()
            machine.restore_overcommit()
        with report.step("Stop the Docker Engine if the lab started it") as step:
            step.note = machine.stop_own_engine(report)
        with report.step("Remove keys, secrets and tokens") as step:
            step.note = secrets_files.remove()
    except Problem as problem:
        report.fail(problem)
        return 1
    environment = "" if paths.INSTALLED else f"{paths.shown(paths.VENV)} "
    snapshots = f"{paths.shown(paths.SNAPSHOTS)} (with its secrets), " if paths.SNAPSHOTS.exists() else ""
    print(
        f"Kept as caches: {environment.replace(' ', ', ')}Docker images, {snapshots}{paths.shown(paths.LOGS)}. "
        f"To remove them too: rm -rf {environment}{paths.shown(paths.STATE)}; docker system prune -a"
    )
    return 0

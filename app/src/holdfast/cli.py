"""The `holdfast` command. Exit codes: 0 success, 2 usage or settings error; subcommands define others."""

from __future__ import annotations

import argparse
import json
import os
import sys
import traceback
from collections.abc import Callable

from . import __version__, settings
from .backup import arguments as backup
from .compare import arguments as compare
from .errors import SettingsError
from .evidence import arguments as evidence
from .health import arguments as health
from .options import Parser
from .probe import arguments as probe
from .region.arguments import add_arguments as region_arguments
from .region.arguments import add_switchover_arguments
from .server import breaker_command
from .server.auth import hash_token
from .slow import arguments as slow

MIN_TOKEN = 16


def main(argv: list[str] | None = None) -> int:
    arguments = arguments_parser().parse_args(argv)
    try:
        return _COMMANDS[arguments.command](arguments)
    except SettingsError as error:
        print(f"holdfast: {error}", file=sys.stderr)
        return 2


def arguments_parser() -> argparse.ArgumentParser:
    parser = Parser(prog="holdfast", description="Multi-zone key-value service (CP and AP modes).")
    parser.add_argument("--version", action="version", version=__version__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("serve", help="run the HTTP service (APP_MODE=cp or ap)")
    commands.add_parser("replicate", help="replicate AP writes from the other zones to this zone's node")
    commands.add_parser("agent", help="run this host's agent for automatic failover")
    add_switchover_arguments(commands.add_parser("switchover", help="do this host's part of a planned switchover"))
    bootstrap = commands.add_parser("bootstrap", help="initialize the guards of empty nodes")
    bootstrap.add_argument("--check", action="store_true", help="dry run: show the plan, change nothing")
    repair = commands.add_parser("repair", help="resync nodes that lost data and let them vote again")
    repair.add_argument("nodes", nargs="*", metavar="NODE", help="nodes to repair")
    repair.add_argument("--all", action="store_true", help="repair every node that is not voting")
    repair.add_argument("--suspect", action="store_true", help="repair NODE even if it is voting (incomplete data)")
    repair.add_argument("--confirm", metavar="REGION", help="last resort without a quorum; may lose writes")
    repair.add_argument("--check", action="store_true", help="dry run: show the plan, change nothing")
    members = commands.add_parser("members", help="add or remove the nodes in CHANGING_NODES, one at a time")
    members.add_argument("nodes", nargs="+", metavar="NODE", help="the full list of nodes after the change")
    members.add_argument("--without", action="append", default=[], metavar="NODE", help="a permanently lost node")
    members.add_argument("--check", action="store_true", help="dry run: show the plan, change nothing")
    parked = commands.add_parser("parked", help="list or restamp future-dated AP entries")
    actions = parked.add_subparsers(dest="action", required=True)
    actions.add_parser("list", help="list future-dated entries on every node")
    restamp = actions.add_parser("restamp", help="give NODE's entries current versions, after fixing its clock")
    restamp.add_argument("node", metavar="NODE", help="the node that wrote the entries")
    restamp.add_argument("--confirm", metavar="NODE", help="repeat NODE to apply; otherwise a dry run")
    compare.add_arguments(commands.add_parser("compare", help="compare this region's nodes; optionally heal them"))
    find_key = commands.add_parser("find-key", help="find the keys behind pseudonyms in logs and reports")
    find_key.add_argument("pseudonyms", nargs="+", metavar="PSEUDONYM", help="p: and 24 hex digits")
    find_key.add_argument("--stdin", action="store_true", help="search the lines of stdin instead of the nodes")
    pseudonym = commands.add_parser("pseudonym", help="print a key's pseudonym, to search the audit log for it")
    pseudonym.add_argument("keys", nargs="*", metavar="KEY", help="default: lines of stdin, which sudo does not log")
    region_arguments(commands.add_parser("region", help="show region status, fence, promote and more"))
    health.add_arguments(commands.add_parser("health", help="diagnose the deployment and suggest fixes"))
    slow.add_arguments(commands.add_parser("slow", help="find the component that causes high latency"))
    commands.add_parser("hash-token", help="hash a token from stdin for api_tokens")
    breaker_command.add_arguments(commands.add_parser("breaker", help="force a circuit breaker open or closed"))
    probe.add_arguments(commands.add_parser("probe", help="measure availability, latency, RTO and RPO as a client"))
    backup.add_arguments(commands.add_parser("backup", help="back up a node, restore it to a point in time, verify"))
    evidence.add_arguments(commands.add_parser("evidence", help="generate drill reports, their index and metrics"))
    return parser


def _serve(_arguments: argparse.Namespace) -> int:
    loaded = settings.load(os.environ)
    refused = _check_nodes(loaded)
    if refused:
        return refused
    from .server.worker import run  # imported late: it is slow to load, and only `serve` needs it

    run(loaded)
    return 0


def _replicate(_arguments: argparse.Namespace) -> int:
    loaded = settings.load(os.environ)
    if loaded.mode != "ap":
        raise SettingsError("APP_MODE is 'cp', but `holdfast replicate` handles AP writes: set it to ap")
    refused = _check_nodes(loaded)
    if refused:
        return refused
    from .replicate import run

    return run(loaded)


def _agent(_arguments: argparse.Namespace) -> int:
    loaded = settings.load_agent(os.environ)
    from .agent.command import run

    return run(loaded)


def _switchover(arguments: argparse.Namespace) -> int:
    loaded = settings.load_host(os.environ)
    from .agent.switchover import Worker
    from .telemetry import logs

    logs.configure("WARNING", {"mode": "switchover"})
    return Worker(loaded, arguments).run()


def _check_nodes(loaded: settings.Settings) -> int:
    """Run the startup checks, and return 0 or their exit code.

    They run in a child process, because the server must not import networking code or start threads before it forks and
    monkey-patches its workers.
    """
    pid = os.fork()
    if pid:
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    code = 1
    try:
        from .nodes.start_check import check_nodes
        from .telemetry import logs

        logs.configure(loaded.log_level, {"mode": loaded.mode, "zone": loaded.zone})
        check_nodes(loaded)
        code = 0
    except SettingsError as error:
        print(f"holdfast: {error}", file=sys.stderr)
        code = 2
    except Exception:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)


def _member_settings() -> settings.NodeSettings:
    from .nodes.poll import with_current_members

    return with_current_members(settings.load_nodes(os.environ))


def _bootstrap(arguments: argparse.Namespace) -> int:
    """Run `holdfast bootstrap`.

    Exit codes: 3 a node is unreachable, 4 a node has data but no guard, 5 NODES does not match the servers, 6 the other
    region is or was active.
    """
    loaded = _member_settings()
    from .repair.bootstrap import Bootstrap

    report = Bootstrap(loaded).run(check=arguments.check)
    print(json.dumps(report.as_json()))
    for message in report.messages:
        print(f"holdfast bootstrap: {message}", file=sys.stderr)
    return report.exit_code


def _repair(arguments: argparse.Namespace) -> int:
    """Run `holdfast repair`. Exit code 2 is a usage error; for the others, see ``Code`` in repair/plan.py."""
    loaded = _member_settings()
    unknown = [n for n in arguments.nodes if n not in loaded.nodes]
    if unknown or bool(arguments.nodes) == arguments.all or (arguments.suspect and arguments.all):
        raise SettingsError(
            f"repair: {', '.join(unknown)} not in NODES"
            if unknown
            else "repair: give either NODE names or --all (--suspect cannot be used with --all)"
        )
    from .repair.command import RepairCommand

    hide: Callable[[str], str] = str
    if settings.load_pseudonymise(os.environ):
        from .telemetry.audit import Audit

        hide = Audit(*settings.load_audit(os.environ)).hide
    return RepairCommand(loaded, hide).run(arguments.nodes, arguments.suspect, arguments.confirm, arguments.check)


def _members(arguments: argparse.Namespace) -> int:
    """Run `holdfast members`, which has the same exit codes as `holdfast repair`."""
    from .repair.membership_command import MembersCommand

    command = MembersCommand(settings.load_nodes(os.environ), arguments.nodes, arguments.without)
    return command.run(arguments.check)


def _parked(arguments: argparse.Namespace) -> int:
    """For the exit codes, see ``Code`` in repair/parked.py."""
    loaded = _member_settings()
    if arguments.action == "restamp" and arguments.node not in loaded.nodes:
        raise SettingsError(f"parked: {arguments.node} is not in NODES: use one of {', '.join(loaded.nodes)}")
    from .repair.parked import ParkedCommand
    from .telemetry import logs
    from .telemetry.audit import Audit

    logs.configure("WARNING", {"mode": "parked"})
    command = ParkedCommand(loaded, Audit(*settings.load_audit(os.environ)))
    return command.show() if arguments.action == "list" else command.restamp(arguments.node, arguments.confirm)


def _region(arguments: argparse.Namespace) -> int:
    """For the exit codes, see ``Exit`` in region/command.py, region/compare_command.py and region/replay.py."""
    if arguments.action == "replay":  # runs on the control machine, without service settings
        from .region.replay import execute

        return execute(arguments)
    loaded = _member_settings()
    from .region.command import RegionCommand
    from .telemetry import logs
    from .telemetry.audit import Audit

    logs.configure("WARNING", {"mode": "region"}, sys.stderr)
    audit = Audit(*settings.load_audit(os.environ))
    if arguments.action == "compare":
        from .region.compare_command import CompareCommand

        return CompareCommand(loaded, audit).run(arguments)
    return RegionCommand(loaded, audit, settings.load_listen(os.environ).port).run(arguments)


def _compare(arguments: argparse.Namespace) -> int:
    """For the exit codes, see ``Exit`` in compare/command.py."""
    from .compare.command import execute

    return execute(arguments)


def _find_key(arguments: argparse.Namespace) -> int:
    """Exit codes if a key is not found: 3 if a node could not be read, otherwise 4."""
    from .find_key import execute

    return execute(arguments.pseudonyms, arguments.stdin)


def _pseudonym(arguments: argparse.Namespace) -> int:
    from .find_key import print_pseudonyms

    print_pseudonyms(arguments.keys)
    return 0


def _hash_token(_arguments: argparse.Namespace) -> int:
    token = sys.stdin.read().removeprefix("\ufeff").strip()
    if len(token) < MIN_TOKEN:
        print(
            f"holdfast: the token on stdin must have {MIN_TOKEN} or more characters: use openssl rand -hex 32",
            file=sys.stderr,
        )
        return 2
    print(hash_token(token))
    return 0


def _probe(arguments: argparse.Namespace) -> int:
    """Exit code 3: `verify` could not read some writes back, or `remove-keys` left some keys."""
    from .probe.command import execute

    return execute(arguments)


def _evidence(arguments: argparse.Namespace) -> int:
    """`evidence report` exits with 3 if the run failed, and with 4 if it could not be measured."""
    from .evidence.command import execute

    return execute(arguments)


def _backup(arguments: argparse.Namespace) -> int:
    """For the exit codes, see ``Code`` in backup/errors.py."""
    if arguments.action == "beside":
        from .backup.compare_keys import execute as compare_keys

        return compare_keys(arguments)
    from .backup.command import execute

    return execute(arguments)


def _health(arguments: argparse.Namespace) -> int:
    """For the exit codes, see health/report.py."""
    from .health.command import execute

    return execute(arguments)


def _slow(arguments: argparse.Namespace) -> int:
    """For the exit codes, see slow/command.py."""
    from .slow.command import execute

    return execute(arguments)


def _breaker(arguments: argparse.Namespace) -> int:
    """Exit code 3: the instance refused, or did not answer."""
    return breaker_command.execute(arguments)


_COMMANDS = {
    "serve": _serve,
    "replicate": _replicate,
    "agent": _agent,
    "switchover": _switchover,
    "bootstrap": _bootstrap,
    "repair": _repair,
    "members": _members,
    "parked": _parked,
    "compare": _compare,
    "find-key": _find_key,
    "pseudonym": _pseudonym,
    "region": _region,
    "hash-token": _hash_token,
    "backup": _backup,
    "breaker": _breaker,
    "evidence": _evidence,
    "health": _health,
    "probe": _probe,
    "slow": _slow,
}

if __name__ == "__main__":
    sys.exit(main())

"""`holdfast-deploy init`: write a one-file inventory. playbooks/group_vars derives all other variables from it."""

import argparse
import contextlib
import itertools
import json
import re
import shutil
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from .. import paths
from ..progress import Problem
from . import decisions, team
from .decisions import Decisions, Host
from .inventory_files import GIT_FILES

#: (option, parser, prompt)
QUESTIONS: list[tuple[str, Callable[[str], Any], str]] = [
    ("user", decisions.user, "SSH user (root, or a user with sudo)"),
    ("key", decisions.key, "Path of the private SSH key (e.g. ~/.ssh/id_ed25519), or 'agent' to let ssh find it"),
    ("domain", decisions.domain, "Domain for the DNS records (e.g. kv.example.net), or 'none' if clients connect by IP address"),
    ("admins", decisions.networks, "Networks allowed to use SSH, including this machine's (e.g. 203.0.113.0/24)"),
    ("clients", decisions.clients, "Networks allowed to use the API (e.g. 192.0.2.0/24), or 'any'"),
    ("backups", decisions.backups, "Backup location (sftp:user@host:/path, s3:https://host/bucket, or 'operations' for that host)"),
    ("alerts", decisions.alerts, f"Where alerts go ({', '.join(decisions.RECEIVERS)}, or 'none'); site asks for the key or URL"),
]
EXTERNAL_BACKUPS = (
    "backups",
    decisions.external_backups,
    "Backup location outside the sites (sftp:user@host:/path, s3:https://host/bucket)",
)
HOSTS = "Host as NAME,ADDRESS,REGION,ZONE (empty line to finish)"
PUBLIC = "Public address of {name}, if {address} is behind 1:1 NAT (empty for none)"
BETWEEN = "Addresses at which the regions reach each other: 'private' (peered networks, a VPN) or 'public'"
STRETCHED = "If each zone is a separate data centre, the slowest round trip between them in ms (e.g. 40); otherwise 'no'"
#: Words that YAML parses as a boolean or null unless they are quoted.
YAML_KEYWORDS = re.compile("true|false|yes|no|on|off|null|y|n", re.I)
NEXT = """{about} Keep it in Git. Logs and the clients' tokens will be stored in {state}.
To deploy it (you will be prompted for anything missing):
  {name} site -i {folder}"""
#: The rate limit for tokens. It is written into new inventories instead of being a role default, so that existing deployments keep their
#: limits.
TOKEN_LIMIT = "app_token_rate_limits: 60000 per minute  # for each token without a limit of its own"  # noqa: S105
ACCESS = {
    "s3": '{s3_key_id: "{{ vault_backup_s3_key_id }}", s3_secret_key: "{{ vault_backup_s3_secret_key }}"}',
    "sftp": '{ssh_key: "{{ vault_backup_ssh_key }}", host_keys: []}  # add the server\'s /etc/ssh/ssh_host_ed25519_key.pub',
}


def main(arguments: list[str], name: str) -> int:
    """Run `init`. `name` is the program name to show in messages. Raises Problem."""
    args = _parser(name).parse_args(arguments)
    folder = args.folder
    if folder.exists() and any(folder.iterdir()):
        raise Problem(f"{folder} is not empty", "edit its hosts.yml, or choose another directory")
    try:
        answers = None if args.example else _collect_answers(args)
        folder.mkdir(parents=True, exist_ok=True)
        state = args.state_directory or _claim_state_directory(folder, "production" if args.example else folder.resolve().name)
        if answers:
            (folder / "hosts.yml").write_text(text(answers, state, team.command(folder, str(folder), name)))
            team.add_first_operator(folder, answers.key)
        else:
            _copy_example(folder, state)
            team.pin_command(folder, str(folder), name)
        for file, content in GIT_FILES.items():
            (folder / file).write_text(content)
    except OSError as error:
        raise Problem(f"cannot write to {folder}: {error.strerror or error}", "choose a writable directory") from None
    except (KeyboardInterrupt, EOFError):
        print("\nCancelled. Nothing was written.")
        return 130
    about = f"Copied the example to {folder}; its README.md explains what to edit." if args.example else f"Wrote {folder}/hosts.yml."
    print(NEXT.format(about=about, folder=folder, name=name, state=state))
    return 0


def _claim_state_directory(folder: Path, name: str) -> str:
    """Choose and create a state directory under $HOME that no other inventory uses.

    Its file `inventory` records which inventory owns it. playbooks/secrets.yml reads and writes the same file.
    """
    owner = f"{folder.resolve()}\n"
    for suffix in itertools.chain([""], (f"-{number}" for number in itertools.count(2))):
        state = Path.home() / f"holdfast-{name}{suffix}"
        if not state.exists() or ((state / "inventory").is_file() and (state / "inventory").read_text() == owner):
            break
    with contextlib.suppress(OSError):  # the inventory may be written for another machine
        state.mkdir(mode=0o700, exist_ok=True)
        (state / "inventory").write_text(owner)
    return f"~/{state.name}"


def _state_variable(state: str) -> str:
    """The production_state_dir setting. It looks up $HOME at run time, because operators share the inventory."""
    value = re.sub("^~/", "{{ lookup('ansible.builtin.env', 'HOME') }}/", state)
    return f"production_state_dir: {json.dumps(value, ensure_ascii=False)}"


def _copy_example(folder: Path, state: str) -> None:
    shutil.copytree(paths.ROOT / "inventories" / "production", folder, dirs_exist_ok=True)
    settings = folder / "group_vars/all/production.yml"
    settings.write_text(re.sub("(?m)^production_state_dir: .*", lambda _: _state_variable(state), settings.read_text()))
    service = folder / "group_vars/zones/app.yml"
    service.write_text(service.read_text().replace(f"# {TOKEN_LIMIT}", TOKEN_LIMIT))


def _parser(name: str) -> argparse.ArgumentParser:
    about = "Create a one-file inventory. In a terminal, missing options are prompted for."
    parser = argparse.ArgumentParser(prog=f"{name} init", description=about)
    parser.add_argument("folder", type=_folder, help="new or empty directory for hosts.yml")
    parser.add_argument("--example", action="store_true", help="copy the full, commented example inventory instead")
    about = "repeat for each host; the first region starts as the active one. NAME,ADDRESS adds a dedicated operations host"
    about += ". ADDRESS is on the host's interface; append ,public=ADDRESS behind NAT, and ,ssh=NAME to connect by name"
    parser.add_argument("--host", action="append", metavar="NAME,ADDRESS,REGION,ZONE", help=about)
    parser.add_argument("--between-regions", metavar="private|public", help=f"{BETWEEN}. Needed for two regions with public=")
    about = "three sites: each zone is a data centre, and MS is the slowest round trip between them. Needs S3 or SFTP backups"
    parser.add_argument("--stretched", metavar="MS", help=about)
    parser.add_argument("--jump-host", default="", metavar="[USER@]HOST[:PORT]", help="SSH through this host, to the private addresses")
    about = "where to keep logs and the clients' tokens (default: ~/holdfast-FOLDER, numbered if already in use)"
    parser.add_argument("--state-directory", type=_state_directory, metavar="DIRECTORY", help=about)
    for option, _, question in QUESTIONS:
        parser.add_argument(f"--{option}", help=question)
    return parser


def _folder(text: str) -> Path:
    if not re.fullmatch(r"[\w./-]+", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a valid directory name: use letters, digits, - and _")
    return Path(text)


def _state_directory(text: str) -> str:
    if not re.fullmatch(r"(~/)?[\w ./-]+", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a valid directory name: use letters, digits, - and _")
    return text if text.startswith("~/") else str(Path(text).absolute())


def _collect_answers(args: argparse.Namespace) -> Decisions:
    if args.alerts is None and not sys.stdin.isatty():  # optional in scripts
        args.alerts = "none"
    missing = [f"--{name}" for name in ("host", *(name for name, *_ in QUESTIONS)) if getattr(args, name) is None]
    if missing and not sys.stdin.isatty():
        raise Problem(f"missing options: {', '.join(missing)}", "pass them, or run init in a terminal to be prompted")
    hosts = decisions.hosts([decisions.host(each) for each in args.host]) if args.host else _ask_hosts()
    apart = _regions_apart(args.between_regions, hosts)
    if args.stretched is None and not args.host and len({host.region for host in hosts if host.region}) == 1:
        round_trip = _ask(STRETCHED, decisions.round_trip)
    else:
        round_trip = decisions.round_trip((args.stretched or "").strip())
    questions = [EXTERNAL_BACKUPS if round_trip and one[0] == "backups" else one for one in QUESTIONS]
    answers: dict[str, Any] = {
        name: _ask(question, parse) if getattr(args, name) is None else parse(getattr(args, name).strip())
        for name, parse, question in questions
    }
    return Decisions(hosts=hosts, jump_host=decisions.jump_host(args.jump_host), regions_apart=apart, round_trip_ms=round_trip, **answers)


def _regions_apart(answer: str | None, hosts: list[Host]) -> bool:
    parse = partial(decisions.regions_apart, given=hosts)
    if answer is None and len({host.region for host in hosts if host.region}) > 1 and any(host.public for host in hosts):
        if not sys.stdin.isatty():
            raise Problem("missing option: --between-regions", "pass private for peered networks or a VPN, otherwise public")
        return bool(_ask(BETWEEN, parse))
    return parse(answer or "private")


def _ask(question: str, parse: Callable[[str], Any]) -> Any:
    """Prompt until the answer is valid."""
    while True:
        try:
            return parse(input(f"{question}: ").strip())
        except Problem as problem:
            print(f"  {problem.cause}: {problem.fix}")


def _ask_hosts() -> list[Host]:
    found: list[Host] = []
    while answer := _ask(HOSTS, lambda line: decisions.host(line) if line else None):
        if answer.may_be_behind_nat and not answer.public:
            answer = _ask(PUBLIC.format(name=answer.name, address=answer.address), partial(decisions.with_public_address, answer))
        found.append(answer)
    return decisions.hosts(found)


def text(answers: Decisions, state: str, playbook_command: str) -> str:
    """Render hosts.yml. It does not depend on key order or the directory's name: tools reorder keys, and people rename directories."""
    zones = [host for host in answers.hosts if host.zone]
    regions = list(dict.fromkeys(host.region for host in zones))
    operations = next((host for host in answers.hosts if not host.zone), zones[0])
    # One monitor and name server per region, so that monitoring and DNS survive the loss of either.
    monitors = [operations, *(next(host for host in zones if host.region == region) for region in regions[1:])]
    if answers.round_trip_ms and len(regions) == 1:
        monitors = zones[:2]  # not the operations host, which may share a site with the other monitor
    lines = [
        "# Holdfast inventory. All other settings are derived from it; a variable that you add under vars overrides its default.",
        "all:",
        "  children:",
        "    zones:",
        "      children:",
    ]
    for region in regions:
        network = [f"          vars: {{private_network: {_yaml(region)}}}"] if answers.regions_apart else []
        lines += [f"        region_{region}:", *network, "          hosts:"]
        members = [host for host in zones if host.region == region]
        numbers = {zone: number for number, zone in enumerate(sorted(host.zone for host in members), 1)}
        lines += [
            f"            {_yaml(host.name)}: {{{_addresses(host, answers)}, zone: {_yaml(host.zone)}, node_number: {numbers[host.zone]}}}"
            for host in members
        ]
    in_main_region = f", private_network: {_yaml(regions[0])}" if answers.regions_apart else ""
    own = "{}" if operations.zone else f"{{{_addresses(operations, answers)}{in_main_region}}}"
    lines += [
        f"    operations: {{hosts: {{{_yaml(operations.name)}: {own}}}}}  # runs the registry and the backup server",
        f"    monitors: {_members(monitors)}",
    ]
    if answers.domain and len(monitors) > 1:
        lines.append(f"    name_servers: {_members(monitors)}  # delegate the domain to these hosts")
    key = f", ansible_ssh_private_key_file: {_yaml(answers.key)}" if answers.key else ""
    jump = f", ansible_ssh_common_args: {_yaml(f'-o ProxyJump={answers.jump_host}')}" if answers.jump_host else ""
    lines += [
        "    holdfast:",
        "      children: {zones: {}, operations: {}}",
        f"      vars: {{ansible_user: {_yaml(answers.user)}{key}{jump}}}",
        "  vars:",
        f"    main_region: {_yaml(regions[0])}  # one node per host, active at first; do not change it after a failover",
        f"    {_state_variable(state)}  # logs, tokens to hand out",
        f"    {team.command_setting(playbook_command)}",
        f"    public_domain: {_yaml(answers.domain)}",
        f"    firewall_admin_networks: {json.dumps(answers.admins)}  # allowed to use SSH",
        f"    served_networks: {json.dumps(answers.clients)}  # allowed to use the API",
        f"    {TOKEN_LIMIT}",
        f"    backup_repository: {_yaml(answers.backups or '{{ operations_repository }}')}",
    ]
    if answers.round_trip_ms:
        lines.append(
            f"    zone_round_trip_ms: {answers.round_trip_ms}  # the slowest between two sites; sets timeouts and the latency alert"
        )
    if answers.backups:
        lines.append(f"    backup_access: {ACCESS[answers.backups.partition(':')[0]]}")
    if to := answers.alerts:
        config = f'{to.field}: "{{{{ {to.variable} }}}}", send_resolved: true'
        lines.append(f"    monitoring_receivers: [{{name: critical, {to.integration}: [{{{config}}}]}}]  # gets warnings too")
    return "\n".join(lines) + "\n"


def _addresses(host: Host, answers: Decisions) -> str:
    """A host's address variables, without those that equal their defaults."""
    ssh = _yaml(host.ssh) if host.ssh else host.address if answers.jump_host else host.public or host.address
    given = {"ansible_host": ssh, "address": host.address if host.address != ssh else "", "public_address": host.public}
    return ", ".join(f"{name}: {value}" for name, value in given.items() if value)


def _members(hosts: list[Host]) -> str:
    return f"{{hosts: {{{', '.join(f'{_yaml(host.name)}: {{}}' for host in hosts)}}}}}"


def _yaml(value: str) -> str:
    """Format a YAML string, with JSON quoting where needed."""
    return (
        value
        if re.fullmatch(r"[A-Za-z~/][\w./~@-]*", value) and not YAML_KEYWORDS.fullmatch(value)
        else json.dumps(value, ensure_ascii=False)
    )

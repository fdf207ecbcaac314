"""`holdfast-deploy init`: write a one-file inventory. playbooks/group_vars derives all other variables from it."""

import argparse
import contextlib
import itertools
import re
import shutil
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.inventory import decisions, team
from holdfast_ops.inventory.decisions import Decisions, Host
from holdfast_ops.inventory.hosts_file import TOKEN_LIMIT, state_variable, text
from holdfast_ops.inventory.inventory_files import GIT_FILES

from .prompts import HostDialogue, ask

#: (option, parser, prompt)
QUESTIONS: list[tuple[str, Callable[[str], Any], str]] = [
    ("user", decisions.user, "SSH user (root, or a user with sudo)"),
    ("key", decisions.key, "Path of the private SSH key (e.g. ~/.ssh/id_ed25519), or 'agent' to let ssh find it"),
    (
        "domain",
        decisions.domain,
        "Domain for the DNS records (e.g. kv.example.net), or 'none' if clients connect by IP address",
    ),
    ("admins", decisions.networks, "Networks allowed to use SSH, including this machine's (e.g. 203.0.113.0/24)"),
    ("clients", decisions.clients, "Networks allowed to use the API (e.g. 192.0.2.0/24), or 'any'"),
    (
        "backups",
        decisions.backups,
        "Backup location (sftp:user@host:/path, s3:https://host/bucket, or 'operations' for that host)",
    ),
    (
        "alerts",
        decisions.alerts,
        f"Where alerts go ({', '.join(decisions.RECEIVERS)}, or 'none'); site asks for the key or URL",
    ),
]
EXTERNAL_BACKUPS = (
    "backups",
    decisions.external_backups,
    "Backup location outside the sites (sftp:user@host:/path, s3:https://host/bucket)",
)
BETWEEN = "Addresses at which the regions reach each other: 'private' (peered networks, a VPN) or 'public'"
STRETCHED = (
    "If each zone is a separate data centre, the slowest round trip between them in ms (e.g. 40); otherwise 'no'"
)
NEXT = """{about} Keep it in Git. Logs and the clients' tokens will be stored in {state}.
To deploy it (you will be prompted for anything missing):
  {name} site -i {folder}"""


class CommaList(argparse.Action):
    """For an option that takes a list with commas. Repeating the option extends the list."""

    def __call__(self, parser: Any, namespace: Any, values: Any, option_string: str | None = None) -> None:
        earlier = getattr(namespace, self.dest)
        setattr(namespace, self.dest, values if earlier in (None, values) else f"{earlier},{values}")


def main(arguments: list[str], name: str) -> int:
    """Run `init`. `name` is the program name to show in messages. Raises Problem."""
    args = _parser(name).parse_args(arguments)
    folder = args.folder
    if folder.exists() and any(folder.iterdir()):
        raise Problem(f"{folder} is not empty", "edit its hosts.yml, or choose another directory")
    unused = [key for key, value in vars(args).items() if value and key not in ("folder", "example", "state_directory")]
    if args.example and unused:
        options = ", ".join(f"--{key.replace('_', '-')}" for key in unused)
        print(f"WARNING: --example ignores {options}. Edit the copy, or leave out --example.", file=sys.stderr)
    try:
        answers = None if args.example else _collect_answers(args)
        folder.mkdir(parents=True, exist_ok=True)
        state = args.state_directory or _claim_state_directory(
            folder, "production" if args.example else folder.resolve().name
        )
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
    about = (
        f"Copied the example to {folder}; its README.md explains what to edit."
        if args.example
        else f"Wrote {folder}/hosts.yml."
    )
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


def _copy_example(folder: Path, state: str) -> None:
    shutil.copytree(paths.ROOT / "inventories" / "production", folder, dirs_exist_ok=True)
    settings = folder / "group_vars/all/production.yml"
    settings.write_text(re.sub("(?m)^production_state_dir: .*", lambda _: state_variable(state), settings.read_text()))
    service = folder / "group_vars/zones/app.yml"
    service.write_text(service.read_text().replace(f"# {TOKEN_LIMIT}", TOKEN_LIMIT))


def _parser(name: str) -> argparse.ArgumentParser:
    about = "Create a one-file inventory. In a terminal, missing options are prompted for."
    parser = Parser(prog=f"{name} init", description=about)
    parser.add_argument("folder", type=_folder, help="new or empty directory for hosts.yml")
    parser.add_argument("--example", action="store_true", help="copy the full, commented example inventory instead")
    about = (
        "repeat for each host; the first region starts as the active one. NAME,ADDRESS adds a dedicated operations host"
    )
    about += ". ADDRESS is on the host's interface; append ,public=ADDRESS behind NAT, and ,ssh=NAME to connect by name"
    parser.add_argument("--host", action="append", metavar="NAME,ADDRESS,REGION,ZONE", help=about)
    parser.add_argument(
        "--between-regions", metavar="private|public", help=f"{BETWEEN}. Needed for two regions with public="
    )
    about = (
        "three sites: each zone is a data centre, and MS is the slowest round trip between them. "
        "Needs S3 or SFTP backups"
    )
    parser.add_argument("--stretched", metavar="MS", help=about)
    parser.add_argument(
        "--jump-host", default="", metavar="[USER@]HOST[:PORT]", help="SSH through this host, to the private addresses"
    )
    about = "where to keep logs and the clients' tokens (default: ~/holdfast-FOLDER, numbered if already in use)"
    parser.add_argument("--state-directory", type=_state_directory, metavar="DIRECTORY", help=about)
    for option, _, question in QUESTIONS:
        if option in ("admins", "clients"):
            parser.add_argument(f"--{option}", action=CommaList, help=f"{question}; may be repeated")
        else:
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
    # Refuse invalid options before the first prompt, so that no typed answer is lost.
    jump_host, round_trip = decisions.jump_host(args.jump_host), decisions.round_trip((args.stretched or "").strip())
    for name, parse, _ in [*QUESTIONS, EXTERNAL_BACKUPS] if round_trip else QUESTIONS:
        if getattr(args, name) is not None:
            parse(getattr(args, name).strip())
    hosts = decisions.hosts([decisions.host(each) for each in args.host]) if args.host else HostDialogue().run()
    apart = _regions_apart(args.between_regions, hosts)
    if args.stretched is None and not args.host and len({host.region for host in hosts if host.region}) == 1:
        round_trip = ask(STRETCHED, decisions.round_trip)
    questions = [EXTERNAL_BACKUPS if round_trip and one[0] == "backups" else one for one in QUESTIONS]
    answers: dict[str, Any] = {
        name: ask(question, parse) if getattr(args, name) is None else parse(getattr(args, name).strip())
        for name, parse, question in questions
    }
    return Decisions(hosts=hosts, jump_host=jump_host, regions_apart=apart, round_trip_ms=round_trip, **answers)


def _regions_apart(answer: str | None, hosts: list[Host]) -> bool:
    parse = partial(decisions.regions_apart, given=hosts)
    if (
        answer is None
        and len({host.region for host in hosts if host.region}) > 1
        and any(host.public for host in hosts)
    ):
        if not sys.stdin.isatty():
            raise Problem(
                "missing option: --between-regions", "pass private for peered networks or a VPN, otherwise public"
            )
        return bool(ask(BETWEEN, parse))
    return parse(answer or "private")

"""Parses the command line, and rejects arguments that are probably mistakes.

Errors never echo an argument that may be a secret.
"""

import argparse
import contextlib
import os
import re
from collections.abc import Sequence
from importlib import metadata
from typing import NoReturn

from .options import Parser
from .transport import DEFAULT_TIMEOUT_SECONDS

EXIT_CODES = """exit codes: 1 no such key, or the condition failed; 2 invalid arguments or file;
3 refused by the service; 4 unavailable; 5 a write's outcome is unknown; 6 an import skipped keys"""
LOCK_EXIT_CODES = """The command gets the fencing token in HOLDFAST_FENCING_TOKEN. exit codes: the command's own;
75 busy; 69 unavailable; 79 the lock was lost; 126 or 127 cannot run the command; 2 invalid arguments; 3 refused"""
MAX_WORKERS = 256
#: A shorter lease leaves no time to stop a command. The longest is the service's limit.
MIN_LEASE_SECONDS, MAX_LEASE_SECONDS = 1, 315_360_000


class _Parser(Parser):
    def error(self, message: str) -> NoReturn:
        """Report a usage error without the arguments that argparse would quote, because they may contain a secret."""
        message = re.sub(
            r"invalid choice: .*(?= \(choose from)", "the first word must be a command", message, flags=re.S
        )
        message = re.sub(r"invalid (float|int) value: .*", "expected a plain number, such as 60", message, flags=re.S)
        super().error(re.sub(r"=.*(?= could match)|(?<=ignored explicit argument).*", "", message, flags=re.S))


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parse and validate the arguments. Raises ValueError, or exits on errors that argparse detects."""
    program: Sequence[str] = []
    if "--" in words and words[0] == "lock":  # argparse would drop a later -- from the command
        words, program = words[: words.index("--")], words[words.index("--") + 1 :]
    given, extra = _parser().parse_known_args(words)
    _default_time_limits(given)
    if given.command == "lock":
        given.program = program
        _check_lock(given)
    if extra:
        option = re.match(r"--[a-z-]+(?==|$)|-[a-zA-Z]", extra[0])
        cause = f"unknown option {option[0]}" if option else "too many arguments"
        raise ValueError(
            f"{cause}. Quote text with spaces, and put -- before a leading dash. See: "
            f"holdfast-client {given.command} --help"
        )
    if not 0 < given.timeout < float("inf"):
        raise ValueError("--timeout must be a positive number of seconds")
    # The last --url is tried first, because scripts use it to override an earlier one.
    given.url = ",".join(reversed(given.url)) if given.url else os.environ.get("HOLDFAST_URL")
    if not given.wait >= 0:
        raise ValueError("--wait must be 0 or more seconds, or inf")
    if {"5001", "5002"} <= set(re.findall(r":(\d+)/?(?:[,\s]|$)", given.url or "")):
        raise ValueError(
            "--url mixes CP (port 5001) and AP (port 5002), which have separate keys. Give the edges of one mode"
        )
    if given.command in ("export", "import"):
        if len(set(given.prefix)) > 1:
            raise ValueError(f"--prefix was given more than once. Run one {given.command} for each prefix")
        given.prefix = given.prefix[0] if given.prefix else ""
    for name in ("key", "prefix"):
        if re.search(r"[\ud800-\udfff]", getattr(given, name, "")):
            raise ValueError(f"the {name} is not valid UTF-8. Check the encoding of your terminal or script")
    if given.command == "import" and not 1 <= given.workers <= MAX_WORKERS:
        raise ValueError(f"--workers must be from 1 to {MAX_WORKERS}")
    if given.command == "export":
        _check_export_file(given.file)
    if given.command == "put":
        if given.value == []:  # the value was a literal --, which older versions of argparse drop
            given.value = "--"
        if given.value and "--" not in words:
            _check_value(given.value)
    return given


def _default_time_limits(given: argparse.Namespace) -> None:
    """Note whether --timeout came without --wait, which is what flock(1) means by it. Then apply their defaults."""
    no_wait = getattr(given, "wait", None) is None
    given.timeout_without_wait = no_wait and given.timeout is not None
    if no_wait:
        given.wait = float("inf") if given.command == "lock" else 0
    if given.timeout is None:
        given.timeout = DEFAULT_TIMEOUT_SECONDS


def _check_lock(given: argparse.Namespace) -> None:
    if not given.program:
        raise ValueError("no command. Put it after --, as in: holdfast-client lock KEY -- COMMAND")
    if not MIN_LEASE_SECONDS <= given.ttl <= MAX_LEASE_SECONDS:
        raise ValueError(f"--ttl must be from {MIN_LEASE_SECONDS} to {MAX_LEASE_SECONDS} seconds")
    if not 0 <= given.hold_at_least <= MAX_LEASE_SECONDS:
        raise ValueError(f"--hold-at-least must be from 0 to {MAX_LEASE_SECONDS} seconds")


def _check_export_file(name: str) -> None:
    if "://" in name:
        raise ValueError("export writes to a file, not to a URL. The address of Holdfast belongs in --url")
    if not name or name.endswith(("/", ":", "*")) or os.path.isdir(name):
        raise ValueError(
            f"{name!r} is not a file name. To export only some keys, run: holdfast-client export FILE --prefix PREFIX"
        )


def _check_value(value: str) -> None:
    """Reject the values - and @FILE, which other tools take to mean "read standard input" or "read this file".

    Supporting them would make a script store the wrong data whenever a variable happens to hold such text.
    """
    if value in ("-", "@-") or (value.startswith("@") and os.path.isfile(value[1:])):
        raise ValueError(
            f"{value!r} is ambiguous. To store standard input, leave the value out. "
            "To store this text, put -- before it"
        )


def _version(text: str) -> str:
    """Parse --if-version: a version, or an ETag copied from a response."""
    if not text.isascii():
        raise argparse.ArgumentTypeError("expected a version, as `get --print-version` prints it")
    return text.strip().removeprefix("W/").strip('"')


def _parser() -> argparse.ArgumentParser:
    parser = _Parser(
        "holdfast-client", description="Read, write, lock, export and import Holdfast's keys.", epilog=EXIT_CODES
    )
    with contextlib.suppress(metadata.PackageNotFoundError):
        parser.add_argument("--version", action="version", version=f"%(prog)s {metadata.version('holdfast-client')}")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def command(name: str, text: str) -> argparse.ArgumentParser:
        one = commands.add_parser(name, help=text, description=text, epilog=EXIT_CODES)
        one.set_defaults(command=name)
        return one

    get = command("get", "print a key's value, exactly as stored")
    put = command("put", "store a value, and print its version")
    delete = command("delete", "delete a key")
    for one in (get, put, delete):
        one.add_argument("key")
    get.add_argument("--print-version", action="store_true", help="print the version instead of the value")
    get.add_argument("--if-not-version", type=_version, metavar="VERSION", help="only if the key has another version")
    get.add_argument(
        "--wait",
        type=float,
        metavar="SECONDS",
        help="wait for the key to exist or, with --if-not-version, to change; inf for no limit; needs CP",
    )
    # With nargs="?", older versions of argparse refuse a value that follows an option.
    put.add_argument("value", metavar="[value]", help="default: standard input").required = False
    put.add_argument("--ttl", type=float, metavar="SECONDS", help="let the key expire")
    put.add_argument("--if-absent", action="store_true", help="only if the key does not exist")
    for one in (put, delete):
        one.add_argument("--if-version", type=_version, metavar="VERSION", help="only if the key has this version")
    command("list", "print the keys in byte order").add_argument("prefix", nargs="?", default="")
    export = command("export", "save keys, values and expiry times as JSON lines; not a snapshot")
    export.add_argument("file", nargs="?", default="-", help="compressed if it ends in .gz; default: standard output")
    load = command("import", "write the keys of a file, or the strings of a Redis, with their remaining lifetimes")
    load.add_argument("source", help="a file, - for standard input, or redis://HOST:PORT/DB (password: REDISCLI_AUTH)")
    load.add_argument("--keep-existing", action="store_true", help="do not overwrite keys that exist; needs CP")
    load.add_argument("--allow-incomplete", action="store_true", help="import what a truncated or edited export has")
    load.add_argument(
        "--single-node", action="store_true", help="of a Redis Cluster, import only the primary at this address"
    )
    load.add_argument("--workers", type=int, default=16, metavar="N", help="parallel requests; default: 16")
    for one in (export, load):
        one.add_argument(
            "--prefix", action="append", default=[], help="only the keys that start with this; not a pattern"
        )
    lock = command("lock", "run a command while holding a lock; needs CP")
    lock.usage, lock.epilog = "%(prog)s [options] key -- COMMAND [ARGUMENT ...]", LOCK_EXIT_CODES
    lock.add_argument("key")
    for option, default, text in [
        ("--ttl", 60, "the lease, which is renewed while the command runs; default: %(default)s"),
        ("--wait", None, "how long to wait for a busy lock; default: no limit"),
        ("--hold-at-least", 0, "leave the lock taken until this long after the command's start"),
    ]:
        lock.add_argument(option, type=float, default=default, metavar="SECONDS", help=text)
    for one in commands.choices.values():
        group, setting = one.add_argument_group("connection"), os.environ.get
        group.add_argument(
            "--url", action="append", help="edges, repeated or separated by commas; default: HOLDFAST_URL"
        )
        group.add_argument("--token-file", metavar="FILE", help="default: the token in HOLDFAST_TOKEN")
        group.add_argument(
            "--ca-file", metavar="FILE", default=setting("HOLDFAST_CA_FILE"), help="default: HOLDFAST_CA_FILE"
        )
        group.add_argument(
            "--timeout",
            type=float,
            metavar="SECONDS",
            help=f"time limit for a request and its retries; default: {DEFAULT_TIMEOUT_SECONDS}",
        )
    return parser

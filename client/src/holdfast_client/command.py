"""The command holdfast-client. Data goes to standard output, and everything else to standard error."""

import argparse
import contextlib
import gzip
import json
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator, Sequence
from importlib import metadata
from pathlib import Path
from typing import IO

from . import export_file, redis_source, transfer
from .client import Client
from .errors import ConditionFailed, HoldfastError, OutcomeUnknown, Refused
from .export_file import BadFile, Incomplete, Record
from .progress import Progress, say
from .transport import DEFAULT_TIMEOUT_SECONDS

ABSENT, BAD_INPUT, REFUSED, UNAVAILABLE, UNKNOWN, SKIPPED, INTERRUPTED = 1, 2, 3, 4, 5, 6, 130
EXIT_CODES = """exit codes: 1 no such key, or the condition failed; 2 invalid arguments or file; 3 refused by the service;
4 unavailable; 5 a write's outcome is unknown; 6 an import skipped keys"""


def main(arguments: Sequence[str] | None = None) -> int:
    parser = _parser()
    given = parser.parse_args(arguments)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that an import reports what it wrote
    try:
        with _client(given) as client:
            code: int = given.run(client, given)
        sys.stdout.flush()
        return code
    except BrokenPipeError:  # as in `holdfast-client list | head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 141
    except KeyboardInterrupt:
        say("Interrupted.")
        return INTERRUPTED
    except (BadFile, OSError, ValueError) as error:
        say(f"holdfast-client: {error}")
        return BAD_INPUT
    except HoldfastError as error:
        say(f"holdfast-client: {error}{'. The write may have been applied.' if isinstance(error, OutcomeUnknown) else ''}")
        return {ConditionFailed: ABSENT, Refused: REFUSED, OutcomeUnknown: UNKNOWN}.get(type(error), UNAVAILABLE)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("holdfast-client", description="Read, write, export and import Holdfast's keys.", epilog=EXIT_CODES)
    with contextlib.suppress(metadata.PackageNotFoundError):
        parser.add_argument("--version", action="version", version=f"%(prog)s {metadata.version('holdfast-client')}")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def command(name: str, text: str) -> argparse.ArgumentParser:
        one = commands.add_parser(name, help=text, description=text, epilog=EXIT_CODES)
        one.set_defaults(run=globals()[f"_{name}"])
        return one

    get = command("get", "print a key's value, exactly as stored")
    put = command("put", "store a value, and print its version")
    delete = command("delete", "delete a key")
    for one in (get, put, delete):
        one.add_argument("key")
    get.add_argument("--print-version", action="store_true", help="print the version instead of the value")
    put.add_argument("value", nargs="?", help="default: standard input")
    put.add_argument("--ttl", type=float, metavar="SECONDS", help="let the key expire")
    put.add_argument("--if-absent", action="store_true", help="only if the key does not exist")
    for one in (put, delete):
        one.add_argument("--if-version", metavar="VERSION", help="only if the key has this version")
    command("list", "print the keys in byte order").add_argument("prefix", nargs="?", default="")
    export = command("export", "save keys, values and expiry times as JSON lines; not a snapshot")
    export.add_argument("file", nargs="?", default="-", help="compressed if it ends in .gz; default: standard output")
    load = command("import", "write the keys of a file, or the strings of a Redis, with their remaining lifetimes")
    load.add_argument("source", help="a file, - for standard input, or redis://HOST:PORT/DB (password: REDISCLI_AUTH)")
    load.add_argument("--keep-existing", action="store_true", help="do not overwrite keys that exist; needs CP")
    load.add_argument("--allow-incomplete", action="store_true", help="import what a truncated or edited export has")
    load.add_argument("--workers", type=int, default=16, choices=range(1, 257), metavar="N", help="parallel requests; default: 16")
    for one in (export, load):
        one.add_argument("--prefix", default="", help="only the keys that start with this")
    for one in commands.choices.values():
        group, setting = one.add_argument_group("connection"), os.environ.get
        group.add_argument("--url", default=setting("HOLDFAST_URL"), help="edges, separated by commas; default: HOLDFAST_URL")
        group.add_argument("--token-file", metavar="FILE", help="default: the token in HOLDFAST_TOKEN")
        group.add_argument("--ca-file", metavar="FILE", default=setting("HOLDFAST_CA_FILE"), help="default: HOLDFAST_CA_FILE")
        group.add_argument(
            "--timeout",
            type=float,
            default=DEFAULT_TIMEOUT_SECONDS,
            metavar="SECONDS",
            help="how long to retry a request; default: %(default)s",
        )
    return parser


def _client(given: argparse.Namespace) -> Client:
    token = os.environ.get("HOLDFAST_TOKEN", "")
    if given.token_file:
        saved = Path(given.token_file).read_bytes()
        token = saved.decode(json.detect_encoding(saved), errors="replace")
    if not given.url:
        raise ValueError("no address. Give --url https://HOST:5001 for CP or :5002 for AP, or set HOLDFAST_URL")
    if not token.strip():
        raise ValueError("no token. Give --token-file FILE, or set HOLDFAST_TOKEN")
    if not 0 < given.timeout < float("inf"):
        raise ValueError("--timeout must be a positive number of seconds")
    try:
        return Client(given.url, token, given.ca_file or None, given.timeout)
    except OSError as error:
        raise ValueError(f"{given.ca_file} is not a readable CA certificate in PEM format: {error}") from None


def _get(client: Client, given: argparse.Namespace) -> int:
    entry = client.get(given.key)
    if entry is None:
        say(f"holdfast-client: there is no key {given.key!r}")
        return ABSENT
    if given.print_version:
        print(entry.version)
    else:
        sys.stdout.buffer.write(entry.value + b"\n" * sys.stdout.isatty())
    return 0


def _put(client: Client, given: argparse.Namespace) -> int:
    value = sys.stdin.buffer.read() if given.value is None else os.fsencode(given.value)
    print(client.put(given.key, value, ttl=given.ttl, if_version=given.if_version, if_absent=given.if_absent))
    return 0


def _delete(client: Client, given: argparse.Namespace) -> int:
    client.delete(given.key, if_version=given.if_version)
    return 0


def _list(client: Client, given: argparse.Namespace) -> int:
    for entry in transfer.entries(client, given.prefix, False, None if sys.stdout.isatty() else Progress("Listed")):
        sys.stdout.buffer.write(entry.key.encode() + b"\n")
    return 0


def _export(client: Client, given: argparse.Namespace) -> int:
    entries = transfer.entries(client, given.prefix, True, Progress("Exported"))
    with _output(given.file) as file:
        with gzip.GzipFile("", "wb", 6, file) if given.file.endswith(".gz") else contextlib.nullcontext(file) as target:
            count = export_file.write(entries, given.prefix, target)
    say(f"Exported {count:,} keys.")
    return 0


@contextlib.contextmanager
def _output(name: str) -> Iterator[IO[bytes]]:
    """A file appears only when it is complete, readable by its owner alone."""
    if name == "-" or name.startswith("/dev/") or (os.path.exists(name) and not os.path.isfile(name)):
        with open(sys.stdout.fileno() if name == "-" else name, "wb", closefd=name != "-") as stream:
            yield stream
        return
    path = Path(name).resolve()
    descriptor, draft = tempfile.mkstemp(".partial", f"{path.name}.", path.parent)
    try:
        with open(descriptor, "wb") as file:
            yield file
            file.flush()
            os.fsync(descriptor)
        os.replace(draft, path)
    finally:
        Path(draft).unlink(missing_ok=True)


def _import(client: Client, given: argparse.Namespace) -> int:
    job = transfer.Import(client, given.workers, given.keep_existing)
    if given.source.startswith(redis_source.SCHEMES):
        job.run(redis_source.read(given.source, given.prefix, job.skip), Progress("Imported"))
    else:
        with _seekable(given.source) as file:
            total = _check(file, given, job)
            job.run(_records(file, given), Progress("Imported", total))
    say(job.summary())
    return SKIPPED if job.counts["skipped"] else 0


def _check(file: IO[bytes], given: argparse.Namespace, job: transfer.Import) -> int:
    """Read the whole file before anything is written. Returns the number of keys to import."""
    progress, extremes = Progress("Checked"), list[str]()
    try:
        for record in export_file.read(file):
            if record.key.startswith(given.prefix):
                progress.step()
                extremes = [min([record.key, *extremes]), max([record.key, *extremes])]
    except BadFile as error:
        if not (isinstance(error, Incomplete) and given.allow_incomplete):
            cure = " Export it again, or add --allow-incomplete to import the keys that it has." * isinstance(error, Incomplete)
            raise BadFile(f"cannot import {given.source}: {error}. Nothing was written.{cure}") from None
        say(f"Warning about {given.source}: {error}.")
    job.check_access(extremes)  # a prefix that covers the first and the last key covers all
    return progress.count


def _records(file: IO[bytes], given: argparse.Namespace) -> Iterator[Record]:
    with contextlib.suppress(*([Incomplete] if given.allow_incomplete else [])):
        yield from (record for record in export_file.read(file) if record.key.startswith(given.prefix))


@contextlib.contextmanager
def _seekable(name: str) -> Iterator[IO[bytes]]:
    """A pipe is copied to a temporary file, because it is read twice."""
    with open(sys.stdin.fileno() if name == "-" else name, "rb", closefd=name != "-") as file:
        if file.seekable():
            yield file
        else:
            with tempfile.TemporaryFile() as copy:
                shutil.copyfileobj(file, copy)
                yield copy

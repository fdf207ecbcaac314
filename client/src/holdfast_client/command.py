"""The command holdfast-client. Data goes to standard output, and everything else to standard error."""

import argparse
import contextlib
import gzip
import io
import json
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO

from . import export_file, lock_command, redis_source, redis_url, signals, transfer
from .arguments import parse
from .client import Client
from .errors import ConditionFailed, HoldfastError, OutcomeUnknown, Refused
from .export_file import BadFile, Incomplete, Record
from .progress import Progress, say

ABSENT, BAD_INPUT, REFUSED, UNAVAILABLE, UNKNOWN, SKIPPED, INTERRUPTED = 1, 2, 3, 4, 5, 6, 130


def main(arguments: Sequence[str] | None = None) -> int:
    code = _run(arguments)
    signals.end_by_signal()
    return code


def _run(arguments: Sequence[str] | None) -> int:
    sys.stderr = sys.stderr or io.StringIO()
    try:
        signals.install()
        given = parse(sys.argv[1:] if arguments is None else arguments)
        if not sys.stdout and given.command != "lock":
            raise ValueError("standard output is closed. Redirect it to /dev/null instead")
        commands = {"get": _get, "put": _put, "delete": _delete, "list": _list, "export": _export, "import": _import}
        run = (commands | {"lock": lock_command.run})[given.command]
        with _client(given) as client:
            code = run(client, given)
        if sys.stdout:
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
        say(
            "holdfast-client: "
            f"{error}{'. The write may have been applied.' if isinstance(error, OutcomeUnknown) else ''}"
        )
        return {ConditionFailed: ABSENT, Refused: REFUSED, OutcomeUnknown: UNKNOWN}.get(type(error), UNAVAILABLE)


def _client(given: argparse.Namespace) -> Client:
    token = os.environ.get("HOLDFAST_TOKEN", "") if given.token_file is None else _read_token(given.token_file)
    if not given.url:
        raise ValueError("no address. Give --url https://HOST:5001 for CP or :5002 for AP, or set HOLDFAST_URL")
    if not token.strip():
        raise ValueError("no token. Give --token-file FILE, or set HOLDFAST_TOKEN")
    try:
        client = Client(given.url, token, given.ca_file or None, given.timeout)
    except OSError as error:
        raise ValueError(f"{given.ca_file} is not a readable CA certificate in PEM format: {error}") from None
    if given.token_file is not None and os.path.isfile(given.token_file):  # a pipe can be read only once
        client._transport.read_token = lambda: _read_token(given.token_file)
    return client


def _read_token(file: str) -> str:
    try:
        saved = Path(file).read_bytes()
    except OSError as error:  # omit the file name from the message: the user may have passed the token itself
        raise ValueError(
            f"cannot read --token-file: {error.strerror}. Give a file, or the token itself in HOLDFAST_TOKEN"
        ) from None
    return saved.decode(json.detect_encoding(saved), errors="replace")


def _stdin() -> IO[bytes]:
    if not sys.stdin:
        raise ValueError("standard input is closed, so there is nothing to read")
    if sys.stdin.isatty():
        say("Reading standard input; end it with Ctrl-D.")
    return sys.stdin.buffer


def _get(client: Client, given: argparse.Namespace) -> int:
    entry, known = None, given.if_not_version or None
    for entry in client.watch(given.key, given.wait) if given.wait else [client.get(given.key)]:
        if (entry.version if entry else None) != known:
            break
    hint = ". To wait, give --wait: --timeout limits each request" if given.timeout_without_wait else ""
    if entry and entry.version == known:
        say(f"holdfast-client: the key {given.key!r} has not changed{hint}")
        return ABSENT
    if entry is None:
        say(f"holdfast-client: there is no key {given.key!r}{hint}")
        return ABSENT
    if given.print_version:
        print(entry.version)
    else:
        sys.stdout.buffer.write(entry.value + b"\n" * sys.stdout.isatty())
    return 0


def _put(client: Client, given: argparse.Namespace) -> int:
    value = _stdin().read() if given.value is None else os.fsencode(given.value)
    if given.value is None and not value:
        if re.search("=[^=]", given.key):
            raise ValueError("no value. Give KEY VALUE, not KEY=VALUE, or '' to store an empty value")
        say(
            f"Warning: no value was given for {given.key!r} and standard input is empty. "
            "If you mean an empty value, give '' as the value."
        )
    print(client.put(given.key, value, ttl=given.ttl, if_version=given.if_version, if_absent=given.if_absent))
    return 0


def _delete(client: Client, given: argparse.Namespace) -> int:
    if given.key.endswith(("*", "/")) and client.get(given.key) is None:
        problem = f"there is no key {given.key!r}, and delete takes one key, not a prefix or a pattern"
        with contextlib.suppress(Refused):  # data format 1 has no listing
            if given.key.endswith("*") and _has_keys(client, given.key.rstrip("*")):
                raise ValueError(f"{problem}. Delete each key that `holdfast-client list PREFIX` prints")
        say(f"Warning: {problem}.")
    client.delete(given.key, if_version=given.if_version)
    return 0


def _has_keys(client: Client, prefix: str) -> bool:
    return any(transfer.entries(client, prefix, False))


def _no_match(prefix: str) -> None:
    """Warn that `prefix` matched no key, or raise ValueError if it looks like a glob.

    Keys may contain *, so a * counts as a mistake only once the prefix has matched nothing.
    """
    if "*" in prefix:
        raise ValueError(f"no key starts with {prefix!r}. A prefix is not a pattern: give only the part before the *")
    if prefix:
        say(f"Warning: no key starts with {prefix!r}. A prefix is literal text.")


def _list(client: Client, given: argparse.Namespace) -> int:
    if "*" in given.prefix and not _has_keys(client, given.prefix):
        _no_match(given.prefix)
    for entry in transfer.entries(client, given.prefix, False, None if sys.stdout.isatty() else Progress("Listed")):
        sys.stdout.buffer.write(entry.key.encode() + b"\n")
    return 0


def _export(client: Client, given: argparse.Namespace) -> int:
    if given.prefix and not _has_keys(client, given.prefix):
        _no_match(given.prefix)
    entries = transfer.entries(client, given.prefix, True, Progress("Exported"))
    with _output(given.file) as file:
        with gzip.GzipFile("", "wb", 6, file) if given.file.endswith(".gz") else contextlib.nullcontext(file) as target:
            count = export_file.write(entries, given.prefix, target)
    say(f"Exported {count:,} keys.")
    return 0


@contextlib.contextmanager
def _output(name: str) -> Iterator[IO[bytes]]:
    """Open the export's destination.

    A regular file appears only once it is complete, and only its owner can read it.
    """
    if name == "-" or name.startswith(("/dev/std", "/dev/fd/")) or (os.path.exists(name) and not os.path.isfile(name)):
        with open(sys.stdout.fileno() if name == "-" else name, "wb", closefd=name != "-") as stream:
            yield stream
        return
    path = Path(os.path.realpath(name))
    try:
        descriptor, draft = tempfile.mkstemp(".partial", f"{path.name}.", path.parent)
    except OSError as error:
        raise ValueError(
            f"cannot create the file {name}: {error.strerror}. If it is a key prefix, give it with --prefix"
        ) from None
    try:
        with open(descriptor, "wb") as file:
            yield file
            file.flush()
            os.fsync(descriptor)
        os.replace(draft, path)
    finally:
        Path(draft).unlink(missing_ok=True)


def _import(client: Client, given: argparse.Namespace) -> int:
    with transfer.Import(client, given.workers, given.keep_existing) as job:
        if given.source.startswith(redis_url.SCHEMES):
            job.run(redis_source.read(given.source, given.prefix, given.single_node, job.skip))
        else:
            with _seekable(given.source) as file:
                _check(file, given, job)
                job.run(_records(file, given))
        if not any(job.counts.values()):
            _no_match(given.prefix)
    return SKIPPED if job.counts["skipped"] else 0


def _check(file: IO[bytes], given: argparse.Namespace, job: transfer.Import) -> None:
    """Validate the whole file, and the token's access to its keys, before anything is written."""
    progress, extremes = Progress("Checked"), list[str]()
    try:
        for record in export_file.read(file):
            if record.key.startswith(given.prefix):
                progress.step()
                extremes = [min([record.key, *extremes]), max([record.key, *extremes])]
    except BadFile as error:
        if not (isinstance(error, Incomplete) and given.allow_incomplete):
            fix = " Export it again, or add --allow-incomplete to import the keys that it has." * isinstance(
                error, Incomplete
            )
            raise BadFile(f"cannot import {given.source}: {error}.{fix}") from None
        say(f"Warning about {given.source}: {error}.")
    job.progress.start(progress.count)
    # a token prefix that covers the smallest and the largest key covers every key between them
    job.check_access(extremes)


def _records(file: IO[bytes], given: argparse.Namespace) -> Iterator[Record]:
    with contextlib.suppress(*([Incomplete] if given.allow_incomplete else [])):
        yield from (record for record in export_file.read(file) if record.key.startswith(given.prefix))


@contextlib.contextmanager
def _seekable(name: str) -> Iterator[IO[bytes]]:
    """Open the import's source as a seekable file.

    The import reads it twice, so a pipe is copied to a temporary file.
    """
    # omit the name from the message: it may be a URL with a password
    if re.search("[:@=]", name) and not os.path.exists(name):
        raise BadFile(f"the source is neither a file nor a URL that starts with {', '.join(redis_url.SCHEMES)}")
    with open(_stdin().fileno() if name == "-" else name, "rb", closefd=name != "-") as file:
        if file.seekable() and file.tell() == 0:
            yield file
        else:
            with tempfile.TemporaryFile() as copy:
                shutil.copyfileobj(file, copy)
                yield copy

"""The subcommands of `holdfast probe`: settings, file handling and exit codes."""

from __future__ import annotations

import argparse
import asyncio
import gc
import json
import os
import sys
from collections.abc import Collection
from dataclasses import asdict
from pathlib import Path

from ..errors import SettingsError
from . import removal_files
from .acks import Acks
from .canary import ModeStats, evaluate, stats_by_mode, summary_line
from .options import (
    Access,
    RunOptions,
    Target,
    check_run,
    check_targets,
    checked,
    make_access,
    parse_fallback,
    parse_target,
    read_targets,
)
from .records import decode, parse_time
from .removal import Removal, Remover
from .rendering import render
from .report import NoRun, Report
from .run import Probe
from .verify import Verifier


def execute(arguments: argparse.Namespace) -> int:
    """Run the subcommand and return its exit code. Raises SettingsError."""
    commands = {"run": _run, "verify": _verify, "report": _report, "canary": _canary, "remove-keys": _remove_keys}
    return commands[arguments.probe_command](arguments)


def _run(arguments: argparse.Namespace) -> int:
    if arguments.defer_removal and not arguments.remove_keys:
        raise SettingsError("--defer-removal needs --remove-keys")
    targets = check_targets(_targets(arguments))
    options = check_run(
        RunOptions(
            targets,
            _access(arguments, targets),
            arguments.rate,
            arguments.rate if arguments.read_rate is None else arguments.read_rate,
            arguments.duration,
            arguments.prefix,
            arguments.value_bytes,
            arguments.out,
            arguments.realtime,
            arguments.lock_and_counter,
            arguments.keep_alive,
            arguments.lost_zone,
            tuple(map(parse_fallback, arguments.fallback)),
            not arguments.no_handover,
        )
    )
    try:
        # Line buffering flushes each record as its request ends. Mode "x" never overwrites evidence.
        with options.out.open("x", buffering=1, encoding="utf-8") as out:
            removal_files.mark_in_use(out)
            gc.freeze()  # exclude startup objects from GC, to keep its pauses short
            end = asyncio.run(Probe(options, out).run())
    except OSError as error:
        raise SettingsError(f"--out {options.out}: cannot be written ({error.strerror})") from None
    if arguments.remove_keys:
        _warn(_defer_removal(options.out) if arguments.defer_removal else _remove_own_keys(options))
    sys.stdout.write(json.dumps(end) + "\n")
    return 0


def _remove_own_keys(options: RunOptions) -> Removal:
    """Also finishes the removals that earlier attempts left pending in the same directory."""
    seconds = 2 * options.access.timeout_sec + options.duration_sec / 10  # outlasts one silent target
    files = [options.out, *removal_files.pending(options.out.parent)]
    return asyncio.run(Remover(options.targets, options.access, seconds).run(files))


def _defer_removal(log: Path) -> Removal:
    try:
        if keys := removal_files.load(log):
            removal_files.save(log.parent, keys)
    except removal_files.Unusable as problem:
        return Removal(problems=[str(problem)])
    return Removal()


def _remove_keys(arguments: argparse.Namespace) -> int:
    if not 0 < arguments.duration <= 86400:
        raise SettingsError(f"--duration is {arguments.duration:g}: it must be above 0 and at most 86400 seconds")
    files = []
    for path in dict.fromkeys(arguments.paths):
        if not os.access(path, os.F_OK):
            raise SettingsError(f"{path}: not found; give a probe's log or a run's evidence directory")
        files += removal_files.sources(path)
    targets = check_targets(_targets(arguments))
    removal = asyncio.run(Remover(targets, _access(arguments, targets), arguments.duration).run(files))
    _warn(removal)
    sys.stdout.write(json.dumps(asdict(removal)) + "\n")
    return 3 if removal.problems else 0


def _warn(removal: Removal) -> None:
    if removal.problems:
        reasons = "; ".join(removal.problems)
        sys.stderr.write(f"not all keys were removed: {reasons}. Continue with `holdfast probe remove-keys`\n")


def _verify(arguments: argparse.Namespace) -> int:
    if not 0 < arguments.rate <= 10000 or arguments.rounds < 1 or min(arguments.pause, arguments.wait) < 0:
        raise SettingsError(
            "--rate must be above 0 and at most 10000, --rounds at least 1, --pause and --wait at least 0"
        )
    acks, run_targets = _load(arguments.file)
    targets = check_targets(_targets(arguments) or run_targets)
    if acks.layout is None:  # for the type checker: _load has already rejected a file without a run
        raise SettingsError(f"{arguments.file} contains no probe run")
    if removal_files.removal_started(arguments.file.parent, acks.layout.run):
        raise SettingsError(
            f"{arguments.file}: the run's keys were removed, so its writes would all seem lost; "
            "`holdfast probe report` shows any earlier read-back"
        )
    missing = {log.mode for log in acks.writers.values()} - {t.mode for t in targets}
    if missing:
        raise SettingsError(f"--target: the run wrote in {min(missing)} mode, so a target for it is required")
    access, how = _access(arguments, targets), (arguments.rate, arguments.rounds, arguments.pause, arguments.wait)
    verifier = Verifier(acks, acks.layout, targets, access, *how)
    _end_last_line(arguments.file)
    with arguments.file.open("a", buffering=1, encoding="utf-8") as out:
        removal_files.mark_in_use(out)
        end = asyncio.run(verifier.run(out))
    sys.stdout.write(json.dumps(end) + "\n")
    return 3 if end["never_read"] else 0


def _end_last_line(file: Path) -> None:
    """Terminate a partial line left by a killed probe, so that appended records start on a new line."""
    with file.open("r+b") as content:
        if content.seek(0, os.SEEK_END) > 0:
            content.seek(-1, os.SEEK_END)
            if content.read(1) != b"\n":
                content.write(b"\n")


def _report(arguments: argparse.Namespace) -> int:
    try:
        fault = None if arguments.fault_at is None else parse_time(arguments.fault_at)
    except ValueError as error:
        raise SettingsError(f"--fault-at {arguments.fault_at!r}: {error}; example: 2026-03-01T10:00:00Z") from None
    report = Report()
    try:
        with arguments.file.open(encoding="utf-8", errors="replace") as lines:
            for record in decode(lines):
                report.add(record)
        result = report.result(fault)
    except OSError as error:
        raise SettingsError(f"{arguments.file}: cannot be read ({error.strerror})") from None
    except NoRun as error:
        raise SettingsError(f"{arguments.file}: {error}") from None
    sys.stdout.write(json.dumps(result, indent=1) + "\n" if arguments.json else render(result))
    return 0


def _canary(arguments: argparse.Namespace) -> int:
    zones = frozenset(arguments.changed)
    changed, others = _load_stats(arguments.file, zones), _load_stats(arguments.file, zones, exclude=True)
    before = {} if arguments.before is None else _load_stats(arguments.before, None)
    if not others and not before:
        raise SettingsError("--changed covers every zone in the run: give a baseline run with --before")
    verdict = evaluate(changed, others, before)
    groups = {title: seen for title, seen in (("changed", changed), ("others", others), ("before", before)) if seen}
    if arguments.json:
        figures = {title: {mode: stats.as_json() for mode, stats in seen.items()} for title, seen in groups.items()}
        sys.stdout.write(json.dumps({"worse": verdict.worse, "sure": verdict.sure, **figures}) + "\n")
    else:
        sys.stdout.write(
            "".join(f"{line}\n" for line in [*verdict.worse, *(summary_line(*group) for group in groups.items())])
        )
    return 0 if not verdict.worse else 3 if verdict.sure else 4


def _load_stats(file: Path, zones: Collection[str] | None, exclude: bool = False) -> dict[str, ModeStats]:
    try:
        with file.open(encoding="utf-8", errors="replace") as lines:
            return stats_by_mode(decode(lines), zones, exclude)
    except OSError as error:
        raise SettingsError(f"{file}: cannot be read ({error.strerror})") from None
    except NoRun as error:
        raise SettingsError(f"{file}: {error}") from None


def _targets(arguments: argparse.Namespace) -> list[Target]:
    listed = [] if arguments.targets is None else read_targets(arguments.targets)
    return listed + [parse_target(text, arguments.mode) for text in arguments.target]


def _access(arguments: argparse.Namespace, targets: tuple[Target, ...]) -> Access:
    return make_access(targets, arguments.ca_file, arguments.token_file, arguments.timeout, arguments.resolver)


def _load(file: Path) -> tuple[Acks, list[Target]]:
    acks, targets = Acks(), []
    try:
        with file.open(encoding="utf-8", errors="replace") as lines:
            for record in decode(lines):
                if record is not None and record["type"] != "final":
                    acks.add(record)
                    if record["type"] == "run":
                        given = [t for t in record["targets"] if not t.get("keep_alive")]
                        given = [t for t in given if t["zone"] != record.get("lost_zone")]
                        targets = [checked(t["zone"], t["mode"], t["url"], str(file)) for t in given]
    except OSError as error:
        raise SettingsError(f"{file}: cannot be read ({error.strerror})") from None
    if acks.layout is None:
        raise SettingsError(f"{file}: not a probe log: give the file written by `holdfast probe run`")
    return acks, targets

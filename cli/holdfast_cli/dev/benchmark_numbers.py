"""The playbook benchmark's measurements, and its tables."""

import contextlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from typing import NamedTuple

BANNER = re.compile(r"(?:TASK|RUNNING HANDLER) \[(.*)\] \*+$|PLAY ")
OUTSIDE = "(outside tasks)"
SLOWEST = 15


@dataclass
class Samples:
    """One commit's measurements, with a value for each run."""

    figures: defaultdict[str, list[float]] = field(default_factory=lambda: defaultdict(list))
    #: By command, the seconds of each task.
    tasks: defaultdict[str, list[dict[str, float]]] = field(default_factory=lambda: defaultdict(list))


class Comparison(NamedTuple):
    name: str
    old_median: float
    new_median: float
    ratios: list[float]  # one for each pair of runs


def recap_total(output: str, *columns: str) -> int:
    """The sum of these columns of Ansible's recap, over all hosts."""
    recap = output.partition("PLAY RECAP")[2]
    return sum(int(count) for name, count in re.findall(r"(\w+)=(\d+)", recap) if name in columns)


def task_results(output: str) -> int:
    """The number of task results in a successful playbook. A loop counts once for each host."""
    return recap_total(output, "ok", "skipped")


def task_seconds(lines: Iterable[tuple[float, str]]) -> dict[str, float]:
    """The time of each task, from lines of output with their seconds since the start. Equal names are added up."""
    seconds: defaultdict[str, float] = defaultdict(float)
    task, previous = OUTSIDE, 0.0
    for moment, line in lines:
        seconds[task] += moment - previous
        previous = moment
        if banner := BANNER.match(line):
            task = banner[1] or OUTSIDE
    return dict(seconds)


def memory_mib(pid: int) -> float:
    """The memory of a process and its descendants. Uses PSS, so that pages shared after a fork count once."""
    children = defaultdict(list)
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # the process has exited
            children[int(stat.read_bytes().rpartition(b")")[2].split()[1])].append(int(stat.parent.name))
    kib, pending = 0, [pid]
    while pending:
        process = pending.pop()
        pending += children[process]
        with contextlib.suppress(OSError):
            kib += sum(map(int, re.findall(r"(?m)^Pss: +(\d+)", Path(f"/proc/{process}/smaps_rollup").read_text())))
    return kib / 1024


def compared(old: Samples, new: Samples) -> Iterator[Comparison]:
    """Runs without a partner are left out."""
    for name, values in old.figures.items():
        if pairs := list(zip(values, new.figures[name], strict=False)):
            before, after = (median(side) for side in zip(*pairs, strict=True))
            yield Comparison(name, before, after, [second / first for first, second in pairs])


def ratios(old: Samples, new: Samples) -> str:
    """A table of the medians, and of the median ratio within a pair."""
    lines = [f"{'':<32}{'old':>9}{'new':>9}{'ratio':>7}  each pair"]
    for name, before, after, each in compared(old, new):
        listed = " ".join(f"{ratio:.2f}" for ratio in each)
        lines.append(f"{name:<32}{before:9.1f}{after:9.1f}{median(each):7.2f}  {listed}")
    return "\n".join(lines)


def published_rows(old: Samples, new: Samples, old_commit: str) -> Iterator[dict[str, str]]:
    for name, _, after, each in compared(old, new):
        yield {
            "figure": name,
            "median": f"{after:,.0f}",
            f"ratio to `{old_commit}`": f"{median(each):.2f}",
            "pairs": str(len(each)),
        }


def slowest_tasks(runs: list[dict[str, float]]) -> str:
    medians = [(median(run.get(task, 0) for run in runs), task) for task in set().union(*runs)]
    return "\n".join(f"{seconds:7.1f} s  {task[:100]}" for seconds, task in sorted(medians, reverse=True)[:SLOWEST])

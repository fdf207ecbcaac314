"""Print the bytes that each running lab host sends, and the lab's CPU use by program. Changes nothing.

Bytes include packet headers. The CPU time of a process that has ended counts towards its parent.
"""

import argparse
import os
import subprocess
import sys
import time
from collections import Counter
from typing import NamedTuple

#: A process may end between the shell's listing and cat's read.
READ_COUNTERS = "cat /sys/class/net/eth0/statistics/tx_bytes && { cat /proc/[0-9]*/stat 2>/dev/null || true; }"


class Sample(NamedTuple):
    at: float
    sent_bytes: int
    cpu_ticks: Counter[str]


def docker(*arguments: str) -> list[str]:
    return subprocess.check_output(["docker", *arguments], text=True).splitlines()


def sample(host: str) -> Sample:
    sent, *processes = docker("exec", host, "sh", "-c", READ_COUNTERS)
    ticks: Counter[str] = Counter()
    for line in processes:
        program, _, fields = line.partition("(")[2].rpartition(")")
        ticks[program] += sum(map(int, fields.split()[11:15]))  # utime, stime, cutime and cstime; see proc_pid_stat(5)
    return Sample(time.monotonic(), int(sent), ticks)


def measure(seconds: int) -> None:
    before = {
        host: sample(host)
        for host in sorted(docker("ps", "--filter", "label=io.holdfast.lab", "--format", "{{.Names}}"))
    }
    if not before:
        sys.exit("No lab host is running. Start the lab with bin/lab.")
    time.sleep(seconds)
    programs: dict[str, float] = {}
    print(f"{'':16}{'cores':>8}{'kB/s':>8}{'GB/month':>10}")
    for host, first in before.items():
        last = sample(host)
        elapsed = last.at - first.at
        last.cpu_ticks.subtract(first.cpu_ticks)
        cores = {program: ticks / os.sysconf("SC_CLK_TCK") / elapsed for program, ticks in last.cpu_ticks.items()}
        programs |= {program: programs.get(program, 0) + used for program, used in cores.items()}
        rate = (last.sent_bytes - first.sent_bytes) / elapsed
        print(f"{host:16}{sum(cores.values()):8.3f}{rate / 1e3:8.1f}{rate * 30 * 86400 / 1e9:10.0f}")
    print(f"{'all hosts':16}{sum(programs.values()):8.3f}\n")
    for program, used in Counter(programs).most_common(12):
        print(f"{program:16}{used:8.3f}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", type=int, nargs="?", default=120, help="how long to measure (default: 120)")
    if (duration := parser.parse_args().seconds) < 1:
        parser.error("seconds must be at least 1")
    try:
        measure(duration)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(
            f"Cannot read the lab's counters: {error} Check `docker ps`, and keep the hosts running while measuring."
        )

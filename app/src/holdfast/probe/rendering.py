"""Renders the probe's report as text: the headline results, then the supporting details. Pure."""

from __future__ import annotations

from typing import Any


def render(result: dict[str, Any]) -> str:
    """Format the output of ``Report.result`` as text."""
    lines = [
        f"run {result['run']}: {result['start']} to {result['end']} ({result['seconds']} s), ended: {result['ended']}",
        f"fault: {result['fault_at'] or 'not given (no RTO and RPO; --fault-at)'}; "
        + ("verified" if result["verified"] else "NOT VERIFIED: run `holdfast probe verify` to learn what survived"),
    ]
    if result["damaged_lines"]:
        lines.append(f"{result['damaged_lines']} damaged line(s) skipped")
    for mode, stats in result["modes"].items():
        lines += ["", f"{mode.upper()}", *_recovery(stats["recovery"])]
        lines.append(f"  longest gap in accepted writes: {_gap(stats['longest_gap_in_accepted_writes'])}")
        if len(stats["targets"]) > 1:
            for name, target in stats["targets"].items():
                lines.append(f"    {name}: {_gap(target['longest_gap_in_accepted_writes'])}")
        lines += [_operation(op, numbers) for op, numbers in stats["operations"].items()]
        lines += _reads(mode, stats)
    if coordination := result["lock_and_counter"]:
        lines += [
            "",
            "lock and counter: " + ", ".join(f"{name.replace('_', ' ')} {n}" for name, n in coordination.items()),
        ]
    lines += ["", *_probe(result["probe"])]
    return "\n".join(lines) + "\n"


def _recovery(stats: dict[str, Any]) -> list[str]:
    lines = [
        f"  acknowledged writes {stats['acknowledged']}, outcome unknown {stats['outcome_unknown']}, "
        f"unrecorded {stats['unrecorded']}"
    ]
    if "present" in stats:
        lines.append(
            f"  present {stats['present']}, superseded {stats['superseded']}, LOST {stats['lost']}, "
            f"never read {stats['never_read']}"
        )
    if "rto_seconds" in stats:
        bound = "" if stats["complete"] else " (at least: some writes were never read back)"
        lines.append(
            f"  RTO {stats['rto_seconds']} s{'' if stats['recovered'] else ' (at least: NOT RECOVERED)'}; gap "
            f"{_gap(stats['rto_gap'])}"
        )
        lines.append(
            f"  RPO {stats['loss_window_seconds']} s{bound}: {stats['lost_acked_total']} acknowledged write(s) lost, "
            f"at least {stats['lost_acked_after_fault']} of them acknowledged after the fault"
        )
    return lines


def _gap(gap: dict[str, Any] | None) -> str:
    if gap is None:
        return "none"
    own = f", the probe itself stalled for {gap['own_stalls_seconds']} s of it" if gap["own_stalls_seconds"] else ""
    return f"{gap['seconds']} s from {gap['start']}{' to the end' if gap['open'] else ''}{own}"


def _operation(name: str, stats: dict[str, Any]) -> str:
    share = "-" if stats["availability"] is None else f"{stats['availability'] * 100:.3f} %"
    latency = stats["latency_ms"]
    shown = " ".join(f"{k}={latency[k]}" for k in ("p50", "p90", "p99", "max"))
    others = {k: v for k, v in stats["outcomes"].items() if k not in ("ok", "unsent")}
    text = (
        f"  {name}: accepted {stats['accepted']} of {stats['offered']} ({share}), unsent {stats['unsent']}, "
        f"seconds below 100 %: {stats['seconds_below_full']}; ms {shown}"
    )
    if others:
        text += "; " + ", ".join(f"{k} {v}" for k, v in others.items())
    if stats["failed_while_the_probe_stalled"]:
        text += f"; {stats['failed_while_the_probe_stalled']} failed while the probe stalled"
    return text


def _reads(mode: str, stats: dict[str, Any]) -> list[str]:
    reads = stats["reads"]
    lines = [
        f"  reads checked {reads['checked']}: stale {reads['stale']} (of lost writes "
        f"{reads['stale_of_lost_writes']}), foreign {reads['foreign']}; violations {stats['violations']}"
    ]
    if mode == "ap":
        lines.append(
            f"    staleness reported {reads['stale_admitted']}, understated {reads['staleness_understated']}; session "
            f"reads {reads['session_reads']}, declined {reads['session_declined']}, violated "
            f"{reads['session_violations']}"
        )
    lines += [
        f"    {e['what']}: {e.get('op')} of {e.get('key')} in {e.get('zone')} at {e.get('start')}, acknowledged "
        f"{e.get('acked')}, seen {e.get('seen')}"
        for e in stats["examples"]
    ]
    return lines


def _probe(stats: dict[str, Any]) -> list[str]:
    unsent = ", ".join(f"{k} {v}" for k, v in stats["unsent"].items()) or "none"
    used = (
        ""
        if stats["cpu_share"] is None
        else f"; CPU {stats['cpu_share'] * 100:.1f} % of a core, {stats['max_rss_kib']} KiB"
    )
    return [
        f"probe: {stats['stalls']} stall(s), "
        f"{stats['stalled_seconds']} s ({stats['stalled_share'] * 100:.2f} % of the time), "
        f"longest {stats['longest_stall_seconds']} s; unsent: {unsent}{used}"
    ]

"""Compares two systems from paired measurements, so that changes in the machine's speed cancel out."""

from __future__ import annotations

from collections.abc import Sequence
from math import comb
from statistics import median


def median_interval(samples: Sequence[float]) -> tuple[float, float] | None:
    """Return a 95% confidence interval for the median, or None for fewer than six samples.

    This is the sign test's interval: it assumes independent samples, but no particular distribution.
    """
    ordered, count = sorted(samples), len(samples)
    interval, tail = None, 0.0
    for outside in range(count // 2):
        tail += comb(count, outside) / 2**count
        if 2 * tail > 0.05:
            break
        interval = ordered[outside], ordered[-1 - outside]
    return interval


def paired_ratio(rates: Sequence[float], baseline: Sequence[float]) -> str:
    """Format the median of the pairs' ratios, with its interval if there is one: "0.92 (0.88 to 0.97)"."""
    ratios = [ours / theirs for ours, theirs in zip(rates, baseline, strict=True)]
    interval = median_interval(ratios)
    return f"{median(ratios):.2f}" + (f" ({interval[0]:.2f} to {interval[1]:.2f})" if interval else "")

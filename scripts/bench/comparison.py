"""Reduces rounds to medians and spreads, and compares those of etcd and Lattice in a Markdown table."""

import dataclasses
import math
import statistics
from collections.abc import Sequence
from typing import TypedDict


class Figure(TypedDict):
    """The rounds of one measurement. The spread is the distance between the extremes, divided by the median."""

    median: float
    spread: float


@dataclasses.dataclass
class Row:
    """One figure, measured on both sides in each round."""

    title: str
    unit: str
    etcd: list[float] = dataclasses.field(default_factory=list)
    lattice: list[float] = dataclasses.field(default_factory=list)

    def add(self, side: str, value: float) -> None:
        (self.etcd if side == "etcd" else self.lattice).append(value)

    def ratio(self) -> float:
        """Returns the quotient of the two medians, so that a reader can check it."""
        return statistics.median(self.lattice) / statistics.median(self.etcd)


def figure_of(values: Sequence[float]) -> Figure:
    median = statistics.median(values)
    return {"median": median, "spread": (max(values) - min(values)) / median if median else 0.0}


def aligned(figure: Figure, divisor: float, digits: int) -> str:
    """Returns the median and half the spread, for a column of plain text."""
    return f"{figure['median'] / divisor:,.{digits}f} ±{figure['spread'] * 50:3.0f} %"


def with_spread(values: Sequence[float], unit: str) -> str:
    """Returns the median, and half the distance between the extremes as a percentage of it."""
    figure = figure_of(values)
    median, spread = figure["median"], 50 * figure["spread"]
    return f"{median:,.{0 if median >= 100 else 1 if median >= 10 else 2}f} {unit} ±{spread:.0f} %"


def with_interval(ordered: Sequence[float]) -> str:
    """Returns the median of sorted percentages, and the ranks that enclose the true one in about 95 % of all runs."""
    outside = max(0, math.floor(len(ordered) / 2 - math.sqrt(len(ordered))))
    return f"{statistics.median(ordered):.1f} % ({ordered[outside]:.1f} to {ordered[-1 - outside]:.1f})"


def table(rows: Sequence[Row]) -> str:
    lines = ["| Measurement | etcd | Lattice | Lattice / etcd |", "|---|--:|--:|--:|"]
    lines += [f"| {row.title} | {with_spread(row.etcd, row.unit)} | {with_spread(row.lattice, row.unit)} "
              f"| {row.ratio():.2f} |" for row in rows]
    return "\n".join(lines)

"""Turns the results of the tool crowd into Markdown tables, and compares them with Lattice's targets."""

import statistics
from collections.abc import Callable, Sequence
from typing import TypedDict

FLOODS = "none,puts,spread,large,lists,txns,leases,replays,hot,dials,retries"
LEASES = 3
BAD_PERCENT_MAX = 1
MEDIAN_MS_MAX = 25
MEDIAN_BESIDE_LARGE_MS_MAX = 50
# The parts of an earlier release's throughput that a runaway and equally busy clients keep.
RUNAWAY_SHARE_MIN = 0.5
EQUAL_SHARE_MIN = 0.95


class Polite(TypedDict):
    p50_ms: float
    p99_ms: float
    bad_percent: float
    leases: int


class Result(TypedDict):
    """One case, as the tool prints it; see scripts/tools/crowd/report.go."""

    case: str
    budget: str
    polite: Polite | None
    elections: int
    peak_mb: int
    ok_per_s: float
    notes: list[str]


# The rounds of each case and side.
Results = dict[str, dict[str, list[Result]]]


def throughput(rounds: Sequence[Result]) -> float:
    return statistics.median(result["ok_per_s"] for result in rounds)


def _polite(rounds: Sequence[Result], figure: Callable[[Polite], float]) -> list[float]:
    return [figure(polite) for result in rounds if (polite := result["polite"])]


def _bad_percent(rounds: Sequence[Result]) -> float:
    return statistics.median(_polite(rounds, lambda polite: polite["bad_percent"]))


def _median_ms(rounds: Sequence[Result]) -> float:
    return statistics.median(_polite(rounds, lambda polite: polite["p50_ms"]))


def _lost_leases(rounds: Sequence[Result]) -> float:
    return sum(_polite(rounds, lambda polite: LEASES - polite["leases"]))


def _elections(rounds: Sequence[Result]) -> int:
    return sum(result["elections"] for result in rounds)


def _notes(rounds: Sequence[Result]) -> list[str]:
    return sorted({note for result in rounds for note in result["notes"]})


def table(results: Results) -> str:
    """Times and rates are the medians of the rounds. Lost leases and elections are their sums."""
    lines = ["| Case | Server | Polite: failed or over 100 ms | Polite: median, ms | Polite: p99, ms | Lost leases "
             "| Elections | Flood: successful calls/s | Peak memory, MB | Notes |", f"|---|---|{'--:|' * 7}---|"]
    for case, sides in results.items():
        for side, rounds in sides.items():
            polite = ["", "", "", ""]
            if rounds[0]["polite"]:
                p99 = statistics.median(_polite(rounds, lambda figures: figures["p99_ms"]))
                polite = [f"{_bad_percent(rounds):.1f} %", f"{_median_ms(rounds):,.1f}", f"{p99:,.0f}",
                          f"{_lost_leases(rounds):.0f}"]
            cells = [f"`{case}`", side, *polite, f"{_elections(rounds)}", f"{throughput(rounds):,.0f}",
                     f"{max(result['peak_mb'] for result in rounds):,}", ", ".join(_notes(rounds))]
            lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines)


def misses(case: str, rounds: Sequence[Result], before: Sequence[Result]) -> list[str]:
    """Returns the targets that a case misses while all members run. `before` has an earlier release's rounds."""
    missed = []
    if rounds[0]["polite"]:
        median_max = MEDIAN_BESIDE_LARGE_MS_MAX if "large" in case else MEDIAN_MS_MAX
        if _bad_percent(rounds) > BAD_PERCENT_MAX:
            missed.append(f"more than {BAD_PERCENT_MAX} % of the polite requests fail or are late")
        if _median_ms(rounds) > median_max:
            missed.append(f"the polite median is over {median_max} ms")
        if _lost_leases(rounds):
            missed.append("leases are lost")
    if _elections(rounds):
        missed.append("there is an election")
    share = RUNAWAY_SHARE_MIN if rounds[0]["polite"] else EQUAL_SHARE_MIN
    if before and throughput(rounds) < share * throughput(before):
        missed.append(f"the flood keeps less than {100 * share:.0f} % of its throughput")
    return missed

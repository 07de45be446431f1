"""Plays the cases beside a healthy cluster, and prints a table of the alerts. scripts/try-monitoring runs it."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import re
import signal
import sys
import time
from collections.abc import Callable

from cases import CASES, Case
from node_process import ClusterError
from observer import Observer
from release import Programs, Release, repeating
from untidy_use import UntidyUse

HEALTHY = "prod/kv"
# No rule waits for longer than an hour, and no condition needs more than some minutes to arise.
RULE_SECONDS_MAX = 3600
MARGIN_SECONDS = 420
MAINTENANCE_SECONDS = 1200


class Trial:
    def __init__(self, options: argparse.Namespace, observer: Observer, programs: Programs) -> None:
        self._options, self._observer, self._programs = options, observer, programs
        self._limit = RULE_SECONDS_MAX / options.speed + MARGIN_SECONDS

    def _await(self, what: str, lacking: Callable[[], object]) -> None:
        deadline = time.monotonic() + self._limit
        while rest := lacking():
            if time.monotonic() > deadline:
                raise ClusterError(f"{what}: {rest}")
            time.sleep(1)

    def _times(self, job: str, alerts: set[str], firing: bool) -> dict[str, float]:
        """Waits until each alert has reached a state, and returns how long that took."""
        began, times = time.monotonic(), dict[str, float]()

        def lacking() -> set[str]:
            now = {labels["alertname"].removeprefix("Lattice") for labels in self._observer.firing(job)}
            for alert in alerts & now if firing else alerts - now:
                times.setdefault(alert, time.monotonic() - began)
            return alerts - times.keys()

        self._await("these alerts do not fire" if firing else "these alerts do not clear", lacking)
        return times

    def _await_calm(self, job: str, when: str) -> None:
        self._await(f"these tiles warn {when}", lambda: [
            title for title, alerts in self._observer.warning_tiles(job).items() if alerts])

    def _check_harmed(self, job: str, case: Case) -> list[str]:
        """Checks the labels and the tiles while the alerts fire, and returns the titles of the tiles that warn."""
        firing = self._observer.firing(job)
        for labels in firing:
            if labels["cluster_name"] != "kv" or not re.fullmatch(r"n[123]", labels.get("member", "n1")):
                raise ClusterError(f"an alert has the wrong names: {labels}")
        if case.name == "dead-node" and [labels["member"] for labels in firing] != ["n3"]:
            raise ClusterError(f"one dead node has raised {firing}")
        self._await("no tile shows these alerts",
                    lambda: case.fires.difference(*self._observer.warning_tiles(job).values()))
        related = case.fires | case.may_show
        self._await("unrelated tiles warn", lambda: [
            title for title, alerts in self._observer.warning_tiles(job).items() if alerts and not alerts & related])
        return sorted(self._observer.warning_tiles(job))

    def play(self, case: Case) -> bool:
        job = f"{case.name}/kv"
        port = self._options.port + 50 * (CASES.index(case) + 1)
        release = Release(self._programs, self._options.folder / case.name, port)
        try:
            with release.resources, contextlib.closing(case.play(release)) as steps:
                next(steps)
                release.start()
                release.make_leader(0)
                self._observer.scrape(job, release.targets())
                release.resources.callback(self._observer.scrape, job, {})
                release.resources.enter_context(repeating(lambda: release.quiet or release.put(0), 0.2))
                self._await("Prometheus has too few samples", lambda: len(self._observer.query(
                    f'count_over_time(lattice_node_info{{job="{job}"}}[1m]) > 3')) < len(release.nodes))
                self._await_calm(job, "before the harm")
                next(steps)
                fired = self._times(job, case.fires, firing=True)
                tiles = self._check_harmed(job, case)
                next(steps, None)
                cleared = self._times(job, case.fires | case.may_show, firing=False)
                self._await_calm(job, "after the harm")
                if unrelated := self._observer.ever_fired(job) - case.fires - case.may_show:
                    raise ClusterError(f"unrelated alerts have fired: {unrelated}")
        except ClusterError as error:
            print(f"monitoring: {case.name} has failed: {error}", file=sys.stderr, flush=True)
            return False
        for alert in sorted(case.fires):
            print(f"| Lattice{alert} | {case.play.__doc__} | {fired[alert]:.0f} s | {cleared[alert]:.0f} s "
                  f"| {', '.join(tiles)} |", flush=True)
        return True

    def run(self) -> bool:
        if uncovered := self._observer.alerts.difference(*(case.fires for case in CASES)):
            raise ClusterError(f"no case causes {uncovered}")
        healthy = Release(self._programs, self._options.folder / "healthy", self._options.port, secured=False)
        with healthy.resources:
            use = UntidyUse(healthy, MAINTENANCE_SECONDS / self._options.speed)
            self._observer.scrape(HEALTHY, healthy.targets())
            end = time.monotonic() + 3600 / self._options.speed
            print("| Alert | Cause | Fires after | Clears after | Tiles that warn |\n|---|---|--:|--:|---|", flush=True)
            chosen = [case for case in CASES if re.search(self._options.only, case.name)]
            with repeating(use.step, 1), concurrent.futures.ThreadPoolExecutor(self._options.lanes) as lanes:
                passed = list(lanes.map(self.play, chosen))
                time.sleep(max(0.0, end - time.monotonic()))
            use.require_everything()
            self._await_calm(HEALTHY, "on the healthy cluster")
            print(f"\nThe healthy cluster has had {dict(use.counts)}.\n"
                  f"Its panels without data: {', '.join(sorted(self._observer.empty_panels(HEALTHY)))}.")
            if fired := self._observer.ever_fired(HEALTHY):
                raise ClusterError(f"the healthy cluster has raised {fired}")
        if failed := self._observer.failed_evaluations():
            raise ClusterError(f"some rules cannot be evaluated: {failed}")
        print(f"{sum(passed)} of {len(passed)} cases have passed.")
        return all(passed)


def main() -> None:
    parser = argparse.ArgumentParser()
    for name in ("dist", "tools", "folder"):
        parser.add_argument(name, type=pathlib.Path)
    for name in ("port", "speed", "lanes"):
        parser.add_argument(name, type=int)
    parser.add_argument("only")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        observer = Observer(options.tools / "prometheus", options.dist / "config", options.folder, options.port + 40,
                            options.speed)
        with observer.process:
            passed = Trial(options, observer, Programs(options.dist / "bin/lattice", options.tools)).run()
    except ClusterError as error:
        sys.exit(f"monitoring: {error}")
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()

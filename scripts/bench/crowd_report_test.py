import unittest

import crowd_report


def result(ok=1000.0, elections=0, polite=True, **figures):
    seen = {"p50_ms": 5.0, "p99_ms": 40.0, "bad_percent": 0.5, "leases": 3} | figures
    return {"case": "", "budget": "", "polite": seen if polite else None, "elections": elections, "peak_mb": 300,
            "ok_per_s": ok, "notes": []}


class CrowdReportTest(unittest.TestCase):
    def test_a_row_has_the_medians_and_every_loss(self):
        rounds = [result(ok=1000, leases=1), result(ok=2000, elections=1), result(ok=9000, p50_ms=80)]

        rows = crowd_report.table({"puts": {"Lattice": rounds}, "equal-10": {"etcd": [result(polite=False)]}})

        self.assertEqual(rows.splitlines()[2:], ["| `puts` | Lattice | 0.5 % | 5.0 | 40 | 2 | 1 | 2,000 | 300 |  |",
                                                 "| `equal-10` | etcd |  |  |  |  | 0 | 1,000 | 300 |  |"])

    def test_each_target_is_checked(self):
        bad = result(ok=499, elections=1, p50_ms=26, bad_percent=1.1, leases=2)

        self.assertEqual(crowd_report.misses("puts", [result(ok=500)], [result()]), [])
        self.assertEqual(len(crowd_report.misses("puts", [bad], [result()])), 5)

    def test_large_puts_allow_a_longer_median(self):
        self.assertEqual(crowd_report.misses("large+lists", [result(p50_ms=50)], []), [])

    def test_equal_clients_must_keep_nearly_all_of_their_throughput(self):
        missed = crowd_report.misses("equal-10", [result(ok=940, polite=False)], [result(polite=False)])

        self.assertEqual(missed, ["the flood keeps less than 95 % of its throughput"])

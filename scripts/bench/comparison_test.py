import unittest

import comparison


class ComparisonTest(unittest.TestCase):
    def test_a_row_has_medians_spreads_and_the_quotient_of_the_medians(self):
        row = comparison.Row("put", "ms")
        for etcd, lattice in ((2, 1), (4, 2), (3, 1200)):
            row.add("etcd", etcd)
            row.add("lattice", lattice)

        self.assertEqual(comparison.table([row]).splitlines()[-1],
                         "| put | 3.00 ms ±33 % | 2.00 ms ±29975 % | 0.67 |")

    def test_a_median_of_zero_has_no_spread(self) -> None:
        self.assertEqual(comparison.with_spread([0, 0, 1], "ms"), "0.00 ms ±0 %")

"""python3 -m unittest discover -s scripts/bench -p '*_test.py'"""

import json
import pathlib
import shutil
import tempfile
import unittest
from xml.etree import ElementTree

import charts

IMAGES = pathlib.Path(__file__).resolve().parents[2] / "docs" / "images"
SVG = "{http://www.w3.org/2000/svg}"


def row(**medians: object) -> object:
    return {"sides": {side: {chart.metric: {"median": median} for chart in charts.CHARTS}
                      for side, median in medians.items()}}


def bars(path: pathlib.Path) -> list[float]:
    rectangles = ElementTree.parse(path).iter(f"{SVG}rect")
    return [float(one.attrib["width"]) for one in rectangles if one.get("x") == str(charts.BARS_LEFT)]


def texts(path: pathlib.Path) -> list[str | None]:
    return [one.text for one in ElementTree.parse(path).iter(f"{SVG}text")]


class ChartsTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.source = pathlib.Path(directory.name) / "benchmark.json"

    def draw(self, summary: object, **versions: str) -> list[pathlib.Path]:
        self.source.write_text(json.dumps({"summary": summary, "versions": versions}), encoding="utf-8")
        return charts.write(self.source)

    def test_bars_are_proportional_and_labelled_with_their_unit(self) -> None:
        throughput, cpu = self.draw({"put-100": row(etcd=1000, lattice=4000.2)})

        self.assertEqual(bars(throughput), [charts.LONGEST_BAR / 4, charts.LONGEST_BAR])
        self.assertIn("4,000 requests/s", texts(throughput))
        self.assertIn("1,000 µs", texts(cpu))

    def test_one_side_alone_and_a_median_of_zero_are_drawn(self) -> None:
        throughput, _ = self.draw({"put-1": row(lattice=0)})

        self.assertEqual(bars(throughput), [0])
        self.assertNotIn("etcd", texts(throughput))

    def test_versions_are_escaped(self) -> None:
        throughput, _ = self.draw({"put-1": row(etcd=1)}, etcd="etcd <3 & more")

        self.assertIn("etcd <3 & more", texts(throughput))

    def test_rows_with_a_fixed_rate_leave_no_charts_behind(self) -> None:
        self.draw({"put-1": row(etcd=1)})

        self.assertEqual(self.draw({"keepalive-100000": row(etcd=5000, lattice=5000)}), [])
        self.assertEqual(list(self.source.parent.glob("*.svg")), [])

    def test_a_bad_median_is_refused_with_its_path(self) -> None:
        for median in (None, "1", True, -1, float("nan"), float("inf")):
            with self.subTest(median), self.assertRaisesRegex(ValueError, r"summary\.put-1\.sides\.etcd"):
                self.draw({"put-1": row(etcd=median)})

    def test_the_command_names_a_file_that_it_cannot_draw(self) -> None:
        for content in ("{", "[]", '{"summary": {}}'):
            self.source.write_text(content, encoding="utf-8")
            with self.subTest(content), self.assertRaisesRegex(SystemExit, "benchmark.json"):
                charts.main([str(self.source)])

    def test_the_published_charts_match_the_published_figures(self) -> None:
        shutil.copy(IMAGES / self.source.name, self.source)

        written = charts.write(self.source)

        self.assertEqual(len(written), len(charts.CHARTS))
        for path in written:
            self.assertEqual(path.read_bytes(), (IMAGES / path.name).read_bytes())


if __name__ == "__main__":
    unittest.main()

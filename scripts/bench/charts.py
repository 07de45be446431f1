"""Draws SVG bar charts of etcd beside Lattice: the throughput, and the server CPU time for each request.

    python3 scripts/bench/charts.py docs/images/benchmark.json

The input is the JSON file that `make bench` writes, or any file with the same "versions" and "summary". Only the
medians of the two charted metrics are read. The charts are named after the input and written beside it.
"""

import argparse
import dataclasses
import html
import json
import math
import pathlib
import sys
from collections.abc import Mapping, Sequence


@dataclasses.dataclass(frozen=True)
class Chart:
    """One metric of the summary and how it is presented."""

    suffix: str
    metric: str
    title: str
    unit: str


@dataclasses.dataclass(frozen=True)
class Side:
    """One of the compared products."""

    key: str
    name: str
    colour: str


CHARTS = (
    Chart("throughput", "throughput_per_s", "Throughput (higher is better)", "requests/s"),
    Chart("cpu", "server_cpu_us_per_op", "Server CPU time for each request (lower is better)", "µs"),
)
SIDES = (Side("etcd", "etcd", "#8c959f"), Side("lattice", "Lattice", "#0969da"))
# The rows whose clients send as fast as they can. The other rows send at a fixed rate or do not count requests.
LOADS = {
    "put-1": "put, 1 client",
    "put-100": "put, 100 clients",
    "put-100-shared": "put, 100 clients on 3 connections",
    "put-1000": "put, 1,000 clients on 100 connections",
    "get-linearizable-100": "linearizable get, 100 clients",
    "get-serializable-100": "serializable get, 100 clients",
    "put-100-mtls": "put, 100 clients, mutual TLS",
    "get-serializable-100-mtls": "serializable get, 100 clients, mutual TLS",
}

WIDTH = 800
MARGIN = 20
BARS_LEFT = 300
LONGEST_BAR = 340
BAR_HEIGHT = 16
BAR_PITCH = 18
LOAD_GAP = 14
HEADER_HEIGHT = 76
LEGEND_PITCH = 140
# A chart has an opaque background of its own, because an embedded image cannot see the colours of its page.
BACKGROUND = "#ffffff"
BORDER = "#d0d7de"
INK = "#1f2328"

Figures = dict[str, dict[Side, float]]


def _field(value: object, *path: str) -> object:
    """Returns the value at a path of nested JSON objects, or None if there is none."""
    for key in path:
        if not isinstance(value, Mapping):
            return None
        value = value.get(key)
    return value


def figures_of(document: object, metric: str) -> Figures:
    """Returns the medians of a metric by load and side. Raises ValueError if the document is malformed."""
    if _field(document, "summary") is None:
        raise ValueError('expected a JSON object with the field "summary"')
    figures: Figures = {}
    for row, label in LOADS.items():
        for side in SIDES:
            measured = _field(document, "summary", row, "sides", side.key)
            if measured is None:
                continue
            median = _field(measured, metric, "median")
            if isinstance(median, bool) or not isinstance(median, (int, float)) or not 0 <= median < math.inf:
                raise ValueError(f"summary.{row}.sides.{side.key}.{metric}.median must be a number of 0 or more")
            figures.setdefault(label, {})[side] = median
    return figures


def _text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:g}" y="{y:g}"{attributes}>{html.escape(content)}</text>'


def _bar(x: float, y: float, width: float, side: Side) -> str:
    return f'<rect x="{x:g}" y="{y:g}" width="{width:g}" height="{BAR_HEIGHT}" fill="{side.colour}"/>'


def draw(chart: Chart, figures: Figures, versions: object) -> str:
    """Returns the SVG of one chart. All bars start at zero and have the same linear scale."""
    largest = max(value for values in figures.values() for value in values.values()) or 1
    shapes = [_text(MARGIN, 30, chart.title, ' font-size="16" font-weight="bold"')]
    sides = [side for side in SIDES if any(side in values for values in figures.values())]
    for index, side in enumerate(sides):
        x = MARGIN + index * LEGEND_PITCH
        shapes.append(_bar(x, 44, BAR_HEIGHT, side))
        shapes.append(_text(x + BAR_HEIGHT + 6, 57, str(_field(versions, side.key) or side.name)))
    y = HEADER_HEIGHT
    for label, values in figures.items():
        shapes.append(_text(BARS_LEFT - 10, y + len(values) * BAR_PITCH / 2 + 4, label, ' text-anchor="end"'))
        for side, value in values.items():
            width = round(LONGEST_BAR * value / largest, 1)
            shapes.append(_bar(BARS_LEFT, y, width, side))
            shapes.append(_text(BARS_LEFT + width + 6, y + 13, f"{value:,.0f} {chart.unit}"))
            y += BAR_PITCH
        y += LOAD_GAP
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y}" viewBox="0 0 {WIDTH} {y}" role="img">',
        f"<title>{html.escape(chart.title)}</title>",
        f'<rect width="{WIDTH}" height="{y}" rx="6" fill="{BACKGROUND}" stroke="{BORDER}"/>',
        f'<g font-family="Helvetica, Arial, sans-serif" font-size="13" fill="{INK}">',
        *shapes,
        "</g>",
        "</svg>\n",
    ])


def write(source: pathlib.Path) -> list[pathlib.Path]:
    """Writes the charts of a JSON file beside it and returns their paths.

    If the file has none of the charted loads, the charts of an earlier run are removed, as they no longer match it.
    """
    document: object = json.loads(source.read_text(encoding="utf-8"))
    charted = [(chart, figures_of(document, chart.metric)) for chart in CHARTS]
    written = []
    for chart, figures in charted:
        path = source.with_name(f"{source.stem}-{chart.suffix}.svg")
        if figures:
            path.write_text(draw(chart, figures, _field(document, "versions")), encoding="utf-8")
            written.append(path)
        else:
            path.unlink(missing_ok=True)
    return written


def main(arguments: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("summary", type=pathlib.Path, help="the JSON file to draw")
    source: pathlib.Path = parser.parse_args(arguments).summary
    try:
        written = write(source)
    except (OSError, ValueError) as error:
        sys.exit(f"charts: {source}: {error}")
    if not written:
        sys.exit(f"charts: {source}: the summary has none of the rows {', '.join(LOADS)}")
    for path in written:
        print(path)


if __name__ == "__main__":
    main()

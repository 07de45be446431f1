import { count, moment, rate } from "/format.js";
import { useWidth } from "/hooks.js";
import { html, useEffect, useRef } from "/preact.js";
import uPlot from "/vendor/uplot.js";

const HEIGHT = 170;
const SECONDS_MIN = 30;

/** Returns a colour of the theme. A canvas cannot use the variable itself. */
function colour(host, name) {
  host.style.color = `var(--${name})`;
  const resolved = getComputedStyle(host).color;
  host.style.color = "";
  return resolved;
}

function timeRange(plot) {
  const seconds = plot.data[0] ?? [];
  const last = seconds.at(-1) ?? Date.now() / 1000;
  return [Math.min(seconds[0] ?? last, last - SECONDS_MIN), last];
}

function options(host, width, lines) {
  const axis = {
    stroke: colour(host, "quiet"),
    font: "11px system-ui, sans-serif",
    grid: { stroke: colour(host, "faint"), width: 1 },
    ticks: { show: false },
  };
  return {
    width,
    height: HEIGHT,
    padding: [10, 28, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { range: timeRange },
      y: { range: (_, _min, max) => [0, Math.max(1, max * 1.15)] },
    },
    axes: [
      { ...axis, size: 28, space: 120, grid: { show: false }, values: (_, ticks) => ticks.map(moment) },
      { ...axis, size: 52, values: (_, ticks) => ticks.map(count) },
    ],
    series: [
      {},
      ...lines.map(({ tone }, index) => ({
        stroke: colour(host, tone),
        fill: index === 0 ? colour(host, tone).replace(")", ", 0.1)") : null,
        width: 1.5,
        points: { show: false },
      })),
    ],
  };
}

/**
 * Draws fields of samples over their `second`. A line has a `field`, a `label` and a `tone`. A click passes the second of the
 * nearest sample to `onChoose`.
 */
export function Chart({ label, lines, samples, theme, onChoose }) {
  const host = useRef();
  const plot = useRef();
  const width = useWidth(host);
  useEffect(() => {
    plot.current = width ? new uPlot(options(host.current, width, lines), [], host.current) : null;
    return () => plot.current?.destroy();
  }, [width, lines, theme]);
  useEffect(() => {
    const values = lines.map(({ field }) => samples.map((sample) => (sample.gap ? null : (sample[field] ?? 0))));
    plot.current?.setData([samples.map(({ second }) => second), ...values]);
  });
  const choose = (event) => {
    const { over } = plot.current;
    onChoose(samples[plot.current.posToIdx(event.clientX - over.getBoundingClientRect().left)].second);
  };
  return html`
    <div class="chart" ref=${host} role="img" aria-label=${label} onClick=${choose} />
    <ul class="legend">
      ${lines.map(
        (line) => html`
          <li><span class="swatch ${line.tone}" />${line.label} <b>${rate(samples.at(-1)[line.field])}</b></li>`,
      )}
    </ul>`;
}

// The charts of the nodes' records.

import { call } from "/api.js";
import { useLoad } from "/hooks.js";
import { Chart } from "/parts/chart.js";
import { Card } from "/parts/frame.js";
import { Empty, Loaded, Missing } from "/parts/states.js";
import { go } from "/route.js";
import { html } from "/preact.js";

/** The long ranges make the nodes read many files, so they are not reloaded. */
export const RANGES = [
  { name: "15m", title: "Last 15 minutes", seconds: 900, every: 5000 },
  { name: "1h", title: "Last hour", seconds: 3600, every: 10000 },
  { name: "6h", title: "Last 6 hours", seconds: 21600 },
  { name: "24h", title: "Last 24 hours", seconds: 86400 },
  { name: "3d", title: "Last 3 days", seconds: 259200 },
];

const CHARTS = [
  {
    title: "Calls",
    unit: "per second",
    lines: [
      { field: "calls_per_second", label: "All", tone: "accent" },
      { field: "writes_per_second", label: "Writes", tone: "good" },
      { field: "errors_per_second", label: "Failed", tone: "bad" },
    ],
  },
  {
    title: "Latency",
    unit: "in milliseconds",
    lines: [
      { field: "mean_millis", label: "Mean", tone: "accent" },
      { field: "slowest_millis", label: "Slowest", tone: "warn" },
    ],
  },
  {
    title: "Disks",
    unit: "longest, in milliseconds",
    lines: [
      { field: "fsync_millis", label: "Fsync", tone: "accent" },
      { field: "apply_millis", label: "Apply", tone: "warn" },
    ],
  },
  {
    title: "Links and pauses",
    unit: "longest, in milliseconds",
    lines: [
      { field: "round_trip_millis", label: "Round trip", tone: "accent" },
      { field: "pause_millis", label: "Pause", tone: "warn" },
    ],
  },
];

function Pairs({ view, theme }) {
  if (!view.points) {
    return html`<${Card}><${Empty} title="Nothing is recorded yet">The nodes add to their records every ten seconds.<//><//>`;
  }
  const samples = view.points.map((point) => ({ ...point, second: Number(point.second) }));
  const choose = (second) =>
    go("load", { at: new Date(second * 1000).toISOString().replace(".000", ""), seconds: view.step_seconds });
  const card = ({ title, unit, lines }) => html`
    <${Card} title=${title} aside=${unit}>
      <${Chart} label="${title}, ${unit}" lines=${lines} samples=${samples} theme=${theme} onChoose=${choose} />
    <//>`;
  return [CHARTS.slice(0, 2), CHARTS.slice(2)].map((pair) => html`<div class="pair">${pair.map(card)}</div>`);
}

export function Charts({ range: { seconds, every }, theme }) {
  const result = useLoad((signal) => call("charts", { seconds }, { signal }), [seconds], every);
  return html`
    <${Loaded} result=${result}>
      ${(view) => html`<${Missing} nodes=${view.missing} /><${Pairs} view=${view} theme=${theme} />`}
    <//>`;
}

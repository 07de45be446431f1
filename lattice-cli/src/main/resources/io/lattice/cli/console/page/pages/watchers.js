import { call } from "/api.js";
import { fromWire, shown, visible } from "/bytes.js";
import { count, number, plural } from "/format.js";
import { useLoad } from "/hooks.js";
import { Card, Figures, inOrder, Page, Table } from "/parts/frame.js";
import { Empty, Loaded, Missing } from "/parts/states.js";
import { html } from "/preact.js";

const ROWS_MAX = 200;
const BEHIND_REVISIONS_MIN = 100;

function rangeText(range) {
  const [key, end] = [fromWire(range.key), fromWire(range.range_end)];
  if (end === "") {
    return shown(key);
  }
  if (end === "\0") {
    return key === "\0" ? "all keys" : `${shown(key)} and above`;
  }
  const prefixEnd = key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1);
  return end === prefixEnd ? `${shown(key)}*` : `${shown(key)} up to ${shown(end)}`;
}

function Ranges({ stream }) {
  const ranges = stream.ranges ?? [];
  const more = number(stream.watchers) - ranges.length;
  return html`
    ${ranges.map((range) => html`<div><code>${inOrder(rangeText(range))}</code></div>`)}
    ${more > 0 && html`<small>and ${count(more)} more</small>`}`;
}

const isBehind = (stream) => number(stream.behind_revisions) >= BEHIND_REVISIONS_MIN;

function Progress({ stream }) {
  const text = stream.behind_revisions ? `${plural(stream.behind_revisions, "revision")} behind` : "up to date";
  return html`<span class="badge ${isBehind(stream) ? "warn" : "good"}">${text}</span>`;
}

const COLUMNS = [
  {
    title: "Client",
    cell: (stream) => html`<b>${visible(stream.client ?? "")}</b> <code>${stream.address ?? "relayed"}</code>`,
  },
  { title: "Node", cell: (stream) => stream.node },
  { title: "Ranges", kind: "wide", cell: (stream) => html`<${Ranges} stream=${stream} />` },
  { title: "Watchers", kind: "number", cell: (stream) => count(stream.watchers) },
  { title: "Progress", cell: (stream) => html`<${Progress} stream=${stream} />` },
];

function content({ nodes = [], missing }) {
  const streams = nodes.flatMap(({ node, streams = [] }) => streams.map((stream) => ({ ...stream, node })));
  const total = nodes.reduce((sum, node) => sum + number(node.total), 0);
  const rows = streams.toSorted((a, b) => number(b.behind_revisions) - number(a.behind_revisions)).slice(0, ROWS_MAX);
  const atLeast = streams.length < total ? "+" : "";
  const figures = [
    ["Streams", count(total)],
    ["Watchers", count(streams.reduce((sum, stream) => sum + number(stream.watchers), 0)) + atLeast],
    ["Streams that are behind", count(streams.filter(isBehind).length) + atLeast],
  ];
  const table = html`<${Table} label="Watch streams" columns=${COLUMNS} rows=${rows} />`;
  return html`
    <${Missing} nodes=${missing} />
    <${Figures} items=${figures} />
    <${Card} title="Slowest first" aside="${count(rows.length)} of ${count(total)}">
      ${rows.length ? table : html`<${Empty} title="No watchers">No client is watching this tenant's keys.<//>`}
    <//>`;
}

export function Watchers() {
  return html`
    <${Page} title="Watchers" about="Who watches which keys, and who lags behind." command="lattice top --by client">
      <${Loaded} result=${useLoad((signal) => call("watchers", {}, { signal }), [], 2000)}>${content}<//>
    <//>`;
}

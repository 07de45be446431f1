import { call } from "/api.js";
import { number, rate, size } from "/format.js";
import { useLoad } from "/hooks.js";
import { Bar, Card, Figures, Page, Table } from "/parts/frame.js";
import { Empty, Loaded, Loading, Missing } from "/parts/states.js";
import { link } from "/route.js";
import { html } from "/preact.js";

const DIMENSIONS = ["Client", "Connection", "User", "Prefix", "Tenant", "Method"];
const ROWS_MAX = 100;

function Rates({ view, title }) {
  const { total } = view;
  const share = (row) => number(row.calls_per_second) / total.calls_per_second;
  const columns = [
    { title, kind: "wide", cell: (row) => html`<code>${row.name}</code><${Bar} share=${share(row)} />` },
    { title: "Calls/s", kind: "number", cell: (row) => html`<b>${rate(row.calls_per_second)}</b>` },
    { title: "Writes/s", kind: "number", cell: (row) => rate(row.writes_per_second) },
    { title: "In/s", kind: "number", cell: (row) => size(row.received_bytes_per_second) },
    { title: "Out/s", kind: "number", cell: (row) => size(row.sent_bytes_per_second) },
    { title: "Events/s", kind: "number", cell: (row) => rate(row.events_per_second) },
    { title: "Errors/s", kind: "number", cell: (row) => rate(row.errors_per_second) },
    { title: "Mean ms", kind: "number", cell: (row) => rate(row.mean_millis) },
  ];
  const figures = [
    ["Calls per second", rate(total.calls_per_second)],
    ["Received per second", size(total.received_bytes_per_second)],
    ["Sent per second", size(total.sent_bytes_per_second)],
    ["Errors per second", rate(total.errors_per_second)],
  ];
  const table = view.rows && html`<${Table} label="Load" columns=${columns} rows=${view.rows.slice(0, ROWS_MAX)} />`;
  return html`
    <${Figures} items=${figures} />
    <${Card} title="Busiest first" aside="On ${view.nodes.join(", ")}">
      ${table ?? html`<${Empty} title="No calls">Nobody has called the cluster in the last seconds.<//>`}
    <//>`;
}

export function Load({ params }) {
  const title = DIMENSIONS.find((name) => name.toLowerCase() === params.by) ?? DIMENSIONS[0];
  const by = title.toLowerCase();
  const result = useLoad((signal) => call("load", { by }, { signal }), [by], 2000);
  const choices = html`
    <nav class="choices" aria-label="Group by">
      ${DIMENSIONS.map((name) => html`<a href=${link("load", { by: name.toLowerCase() })} aria-current=${name === title ? "true" : null}>${name}</a>`)}
    </nav>`;
  const content = (view) => html`
    <${Missing} nodes=${view.missing} />
    ${view.seconds ? html`<${Rates} view=${view} title=${title} />` : html`<${Loading}>Measuring…<//>`}`;
  return html`
    <${Page} title="Load" about="Who calls the cluster now. Nodes count only while somebody looks." tools=${choices} command="lattice top --by ${by}">
      <${Loaded} result=${result}>${content}<//>
    <//>`;
}

import { call } from "/api.js";
import { argument, toText } from "/bytes.js";
import { duration, moment, number, rate, size, zone } from "/format.js";
import { useLoad } from "/hooks.js";
import { average } from "/pages/rates.js";
import { Bar, Card, Choice, Figures, Filter, Page, Table } from "/parts/frame.js";
import { Empty, Loaded, Loading, Missing, Notice } from "/parts/states.js";
import { go, link } from "/route.js";
import { html } from "/preact.js";

const DIMENSIONS = ["Client", "Connection", "User", "Prefix", "Tenant", "Method"];
const ROWS_MAX = 100;
const KEPT_SECONDS = 300;
const PERIODS = [
  ["1", "Last sample"],
  ["", "Last minute"],
  [String(KEPT_SECONDS), "Last 5 minutes"],
];
const PAST_PERIODS = [10, 60, 600, 3600];
const MEASURES = [
  { title: "Calls/s", field: "calls_per_second", print: rate },
  { title: "Writes/s", field: "writes_per_second", print: rate },
  { title: "In/s", field: "received_bytes_per_second", print: size },
  { title: "Out/s", field: "sent_bytes_per_second", print: size },
  { title: "Events/s", field: "events_per_second", print: rate },
  { title: "Errors/s", field: "errors_per_second", print: rate },
  { title: "Refused/s", field: "refused_per_second", print: rate },
  { title: "Mean ms", field: "mean_millis", print: rate },
  { title: "Slowest ms", field: "slowest_millis", print: rate },
];

const within = (samples, seconds, now) => samples.filter(({ at }) => now - at < seconds * 1000);

async function poll(by, signal, previous) {
  const view = { ...(await call("load", { by }, { signal })), at: performance.now() };
  const kept = within(previous?.samples ?? [], KEPT_SECONDS, view.at);
  return { at: view.at, missing: view.missing, samples: view.seconds ? [...kept, view] : kept };
}

function Rates({ view, title, params }) {
  const { total } = view;
  const order = (MEASURES.find(({ field }) => field === params.sort) ?? MEASURES[0]).field;
  const rows = view.rows.toSorted((a, b) => number(b[order]) - number(a[order])).slice(0, ROWS_MAX);
  const whole = Math.max(number(total[order]), number(rows[0]?.[order]));
  const columns = [
    { title, kind: "wide", cell: (row) => html`<code>${row.name}</code><${Bar} share=${row[order] / whole} />` },
    ...MEASURES.map(({ title: heading, field, print }) => ({
      title: html`<a href=${link("load", { ...params, sort: field })}>${heading}</a>`,
      kind: "number",
      sorted: field === order,
      cell: (row) => (field === order ? html`<b>${print(row[field])}</b>` : print(row[field])),
    })),
  ];
  const figures = [
    ["Calls per second", rate(total.calls_per_second)],
    ["Received per second", size(total.received_bytes_per_second)],
    ["Sent per second", size(total.sent_bytes_per_second)],
    ["Errors per second", rate(total.errors_per_second)],
  ];
  return html`
    <${Figures} items=${figures} />
    <${Card} title="Busiest first" aside="On ${view.nodes.join(", ")}, over ${duration(view.seconds)}">
      ${rows.length > 0 ? html`<${Table} label="Load" columns=${columns} rows=${rows} />` : html`<${Empty} title="No calls">Nobody has called the cluster in this time.<//>`}
    <//>`;
}

function Present({ by, title, params }) {
  const result = useLoad((signal, previous) => poll(by, signal, previous), [by], 2000);
  const content = ({ at, missing, samples }) => {
    const chosen = within(samples, number(params.seconds) || 60, at);
    return html`
      <${Missing} nodes=${missing} />
      ${chosen.length > 0 ? html`<${Rates} view=${average(chosen)} title=${title} params=${params} />` : html`<${Loading}>Measuring…<//>`}`;
  };
  return html`<${Loaded} result=${result}>${content}<//>`;
}

function Past({ by, seconds, title, params }) {
  const query = { by, seconds, at: toText(params.at), zone: zone() };
  const result = useLoad((signal) => call("load", query, { signal }), [query]);
  const since = result.data ? `This is the load from ${moment(result.data.first_second)}, by the nodes' records.` : "";
  return html`
    <${Notice} tone="accent">${since} <a href=${link("load", { by: params.by })}>Back to now</a><//>
    <${Loaded} result=${result}>
      ${(view) => html`<${Missing} nodes=${view.missing} /><${Rates} view=${{ rows: [], ...view }} title=${title} params=${params} />`}
    <//>`;
}

export function Load({ params }) {
  const title = DIMENSIONS.find((name) => name.toLowerCase() === params.by) ?? DIMENSIONS[0];
  const by = title.toLowerCase();
  const seconds = Math.round(number(params.seconds)) || PAST_PERIODS[0];
  const lengths = [...new Set([...PAST_PERIODS, seconds])].map((length) => [String(length), `For ${duration(length)}`]);
  const tools = html`
    <nav class="choices" aria-label="Group by">
      ${DIMENSIONS.map((name) => html`<a href=${link("load", { ...params, by: name.toLowerCase() })} aria-current=${name === title ? "true" : null}>${name}</a>`)}
    </nav>
    <${Filter} label="At a past time" value=${params.at} onApply=${(at) => go("load", { by: params.by, sort: params.sort, at })} />
    <${Choice}
      label="Period"
      options=${params.at ? lengths : PERIODS}
      value=${params.at ? String(seconds) : params.seconds}
      onApply=${(chosen) => go("load", { ...params, seconds: chosen })}
    />`;
  const past = params.at ? ` --at ${argument(params.at)} --seconds ${seconds}` : "";
  return html`
    <${Page} title="Load" about="Which clients call the cluster, now or in the last three days." tools=${tools} command="lattice top --by ${by}${past}">
      <${params.at ? Past : Present} by=${by} seconds=${seconds} title=${title} params=${params} />
    <//>`;
}

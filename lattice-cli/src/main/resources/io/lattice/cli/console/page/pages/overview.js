import { call } from "/api.js";
import { count, duration, limit, size } from "/format.js";
import { useLoad } from "/hooks.js";
import { Chart } from "/parts/chart.js";
import { Card, Figures, Page, Table } from "/parts/frame.js";
import { Icon } from "/parts/icon.js";
import { Loaded, marked } from "/parts/states.js";
import { html } from "/preact.js";

const KEPT_SECONDS = 300;
const GAP_SECONDS = 5;
const CALLS = [
  { field: "calls_per_second", label: "All", tone: "accent" },
  { field: "writes_per_second", label: "Writes", tone: "good" },
  { field: "errors_per_second", label: "Errors", tone: "bad" },
];
const LATENCY = [
  { field: "mean_millis", label: "Mean", tone: "accent" },
  { field: "slowest_millis", label: "Slowest", tone: "warn" },
];

/** Kept outside the page, so that the charts go on after a visit to another one. */
let samples = [];

async function sample(signal) {
  const view = await call("load", { by: "tenant" }, { signal });
  const second = Date.now() / 1000;
  if (view.seconds) {
    const gap = samples.length > 0 && second - samples.at(-1).second > GAP_SECONDS;
    const kept = samples.filter((old) => old.second > second - KEPT_SECONDS);
    samples = [...kept, ...(gap ? [{ second: second - 1, gap }] : []), { ...view.total, second }];
  }
  return samples;
}

function Verdict({ view }) {
  const findings = view.findings ?? [];
  const warned = findings.length ? "warn" : "good";
  const [first, ...others] = findings;
  const tone = first?.problem ? "bad" : warned;
  const listed = first?.problem ? others : findings;
  const calm = findings.length ? "" : "All nodes respond, each group has a leader, and no alert would fire.";
  return html`
    <section class="verdict ${tone}" role="status">
      <${Icon} name=${tone === "good" ? "good" : "alert"} />
      <div>
        <h2>${marked(view.verdict)}</h2>
        <p>${first?.problem ? marked(first.advice) : calm}</p>
        ${listed.slice(0, 10).map((finding) => html`<p><b>${marked(finding.text)}</b> ${marked(finding.advice)}</p>`)}
      </div>
    </section>`;
}

function NodeState({ node }) {
  const silence = node.silent_seconds ? ` for ${duration(node.silent_seconds)}` : "";
  const up = node.sickness ? ["warn", "Sick"] : ["good", "Up"];
  const [tone, word] = { UP: up, HEARD: ["warn", "No report"] }[node.state] ?? ["bad", `Down${silence}`];
  return html`<span class="health ${tone}"><span class="dot" />${word}</span>`;
}

function role(text) {
  const label = text.replace(/ listener$/, " learner");
  return html`<span class="badge ${text.endsWith(" leader") ? "accent" : ""}">${label}</span> `;
}

const NODES = [
  { title: "Node", cell: (node) => html`<b>${node.name}</b>` },
  { title: "State", cell: (node) => html`<${NodeState} node=${node} />` },
  { title: "Roles", kind: "wide", cell: (node) => node.roles?.map(role) },
  { title: "Lag", kind: "number", cell: (node) => (node.lag_unknown ? "–" : count(node.lag_entries)) },
  { title: "Disk free", kind: "number", cell: (node) => (node.disk_bytes ? size(node.free_bytes) : "–") },
  { title: "Version", cell: (node) => node.version ?? "–" },
  { title: "Endpoint", cell: (node) => html`<code>${node.endpoint}</code>` },
];

function figures(tenant) {
  return [
    ["Tenant", tenant.name],
    ["Keys", tenant.keys === undefined ? "–" : count(tenant.keys)],
    [tenant.quota_bytes ? `Stored, of ${limit(tenant.quota_bytes)}` : "Stored", size(tenant.stored_bytes)],
    ["Revision", count(tenant.revision)],
    ["Leases", count(tenant.leases)],
  ];
}

function Charts({ theme }) {
  return html`
    <${Loaded} result=${useLoad(sample, [], 1000)}>
      ${(data) => html`
        <div class="pair">
          <${Card} title="Calls" aside="per second">
            <${Chart} label="Calls per second" lines=${CALLS} samples=${data} theme=${theme} />
          <//>
          <${Card} title="Latency" aside="milliseconds">
            <${Chart} label="Latency in milliseconds" lines=${LATENCY} samples=${data} theme=${theme} />
          <//>
        </div>`}
    <//>`;
}

export function Overview({ status, theme }) {
  const content = (view) => {
    const own = view.tenants?.find(({ name }) => name === view.tenant);
    return html`
      <${Verdict} view=${view} />
      ${own && html`<${Figures} items=${figures(own)} />`}
      <${Charts} theme=${theme} />
      ${view.nodes && html`<${Card} title="Nodes"><${Table} label="Nodes" columns=${NODES} rows=${view.nodes} /><//>`}`;
  };
  return html`
    <${Page} title="Overview" about="How the cluster is doing. The charts begin when you open this page." command="lattice status">
      <${Loaded} result=${status}>${content}<//>
    <//>`;
}

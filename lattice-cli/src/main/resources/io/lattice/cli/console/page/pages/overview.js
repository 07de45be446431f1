import { count, duration, limit, size } from "/format.js";
import { Charts, RANGES } from "/pages/charts.js";
import { Card, Choice, Figures, Page, Table } from "/parts/frame.js";
import { Icon } from "/parts/icon.js";
import { Loaded, marked } from "/parts/states.js";
import { go } from "/route.js";
import { html } from "/preact.js";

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

export function Overview({ params, status, theme }) {
  const range = RANGES.find(({ name }) => name === params.since) ?? RANGES[0];
  const options = RANGES.map(({ name, title }) => [name, title]);
  const tools = html`<${Choice} label="Period" options=${options} value=${range.name} onApply=${(since) => go("", { since })} />`;
  const content = (view) => {
    const own = view.tenants?.find(({ name }) => name === view.tenant);
    return html`
      <${Verdict} view=${view} />
      ${own && html`<${Figures} items=${figures(own)} />`}
      <${Charts} range=${range} theme=${theme} />
      ${view.nodes && html`<${Card} title="Nodes"><${Table} label="Nodes" columns=${NODES} rows=${view.nodes} /><//>`}`;
  };
  return html`
    <${Page} title="Overview" about="How the cluster is doing. Click a chart to see the clients of that time." tools=${tools} command="lattice status${params.since ? ` --since ${range.name}` : ""}">
      <${Loaded} result=${status}>${content}<//>
    <//>`;
}

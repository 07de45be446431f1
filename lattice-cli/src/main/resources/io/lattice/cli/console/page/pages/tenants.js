import { count, duration, limit, number, size } from "/format.js";
import { Bar, Card, Filter, Page, Table } from "/parts/frame.js";
import { Empty, Loaded, Notice } from "/parts/states.js";
import { go, link } from "/route.js";
import { html } from "/preact.js";

const ROWS_MAX = 200;
// The status lists the cluster's catalog among the tenants, because it is backed up like one.
const CATALOG = "_catalog";
const BACKUP_STATES = {
  EMPTY: ["", "nothing to save"],
  WAITING_FOR_UPGRADE: ["warn", "waits for the upgrade"],
  ARRIVING: ["accent", "standby or restore"],
  NO_BASE: ["warn", "no base yet"],
  FAILING: ["bad", "failing"],
  OK: ["good", "ok"],
};

function Name({ tenant }) {
  return html`
    <b>${tenant.name}</b> ${tenant.suspended && html`<span class="badge warn">suspended</span>`}
    ${tenant.following && html`<span class="badge accent">follows etcd</span>`}
    ${tenant.alarms?.map((alarm) => html`<span class="badge bad">${alarm}</span>`)}`;
}

function Quota({ tenant }) {
  const share = number(tenant.stored_bytes) / number(tenant.quota_bytes);
  return tenant.quota_bytes
    ? html`<${Bar} share=${share} tone=${share > 0.8 ? "warn" : ""} /> ${limit(tenant.quota_bytes)}`
    : "none";
}

function Backup({ backup }) {
  const [tone, word] = backup ? BACKUP_STATES[backup.state ?? "EMPTY"] : ["", "off"];
  return html`
    <span class="badge ${tone}">${word}</span>
    ${backup?.saved_revision && html`<div><small>up to revision ${backup.saved_revision}</small></div>`}
    ${backup?.lag_seconds && html`<div><small>${duration(backup.lag_seconds)} behind</small></div>`}`;
}

const TENANTS = [
  { title: "Tenant", kind: "wide", cell: (tenant) => html`<${Name} tenant=${tenant} />` },
  { title: "Group", cell: (tenant) => tenant.group },
  { title: "Keys", kind: "number", cell: (tenant) => (tenant.keys === undefined ? "–" : count(tenant.keys)) },
  { title: "Revision", kind: "number", cell: (tenant) => tenant.revision },
  { title: "Stored", kind: "number", cell: (tenant) => size(tenant.stored_bytes) },
  { title: "Quota", cell: (tenant) => html`<${Quota} tenant=${tenant} />` },
  { title: "Backup", cell: (tenant) => html`<${Backup} backup=${tenant.backup} />` },
];

/** A console stays with one tenant, so each other tenant needs a console of its own. */
const opening = (own) => ({
  title: "Open",
  kind: "wide",
  cell: ({ name }) =>
    name === own ? html`<a href=${link("keys")}>Keys</a>` : html`<code>lattice console --tenant ${name}</code>`,
});

const GROUPS = [
  { title: "Group", cell: (group) => html`<b>${group.name}</b>` },
  { title: "Leader", cell: (group) => (group.confirmed ? group.leader : html`<span class="badge bad">none</span>`) },
  {
    title: "Members",
    kind: "wide",
    cell: (group) =>
      group.members
        ?.map(({ node }) => node)
        .toSorted()
        .join(", "),
  },
  { title: "Term", kind: "number", cell: (group) => count(group.term) },
  { title: "Applied entries", kind: "number", cell: (group) => count(group.applied_index) },
  { title: "Durability", cell: (group) => group.durability },
];

export function Tenants({ params: { name = "" }, status }) {
  const content = ({ tenant: own, tenants: reported = [], groups = [] }) => {
    const tenants = reported.filter((tenant) => tenant.name !== CATALOG);
    const rows = tenants.filter((tenant) => tenant.name.includes(name)).slice(0, ROWS_MAX);
    const table = html`<${Table} label="Tenants" columns=${[...TENANTS, opening(own)]} rows=${rows} />`;
    const unsaved = tenants.length > 0 && tenants.every((tenant) => !tenant.backup);
    return html`
      ${unsaved && html`<${Notice}>The continuous backup is off. Set <code>backup.to</code> on the nodes to turn it on.<//>`}
      <${Card} title="Tenants" aside="${count(rows.length)} of ${count(tenants.length)}">
        ${rows.length ? table : html`<${Empty} title="No tenant is listed">No node that responds has a tenant with such a name.<//>`}
      <//>
      <${Card} title="Raft groups"><${Table} label="Raft groups" columns=${GROUPS} rows=${groups} /><//>`;
  };
  return html`
    <${Page}
      title="Tenants and backups"
      about="Administrators see all tenants. Other users see their own."
      tools=${html`<${Filter} label="Find a tenant" value=${name} onApply=${(next) => go("tenants", { name: next })} />`}
      command="lattice tenant list; lattice backup status"
    >
      <${Loaded} result=${status}>${content}<//>
    <//>`;
}

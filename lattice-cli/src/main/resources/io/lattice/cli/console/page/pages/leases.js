import { call, fullPage } from "/api.js";
import { fromWire, shown, visible } from "/bytes.js";
import { count, duration, keyCount, leaseId, number } from "/format.js";
import { useLoad } from "/hooks.js";
import { Bar, Card, inOrder, KeyLink, Page, Table } from "/parts/frame.js";
import { Empty, Failure, Loaded, Notice } from "/parts/states.js";
import { link } from "/route.js";
import { html, useRef } from "/preact.js";

const PAGE_LEASES = 200;
const SCAN_PAGE_LEASES = 1000;
const SCANNED_LEASES_MAX = 10000;

function TimeLeft({ lease }) {
  const share = number(lease.remaining_seconds) / number(lease.ttl_seconds);
  return html`<${Bar} share=${share} tone=${share < 0.2 ? "warn" : "good"} /> ${duration(lease.remaining_seconds)}`;
}

function Standing({ claim }) {
  const holds = !claim.ahead?.keys && !claim.ahead?.at_least;
  return html`<span class="badge ${holds ? "good" : ""}">${holds ? "holds it" : `waits behind ${keyCount(claim.ahead)}`}</span>`;
}

function Renewers({ lease }) {
  if (lease.renewers.length === 0) {
    return html`<small>not known</small>`;
  }
  return lease.renewers.map(({ client, address }) => html`<div><code>${visible(client ?? "")} ${address}</code></div>`);
}

const CLAIMS = [
  {
    title: "Lock or election",
    kind: "wide",
    cell: (claim) =>
      html`<a class="key" href=${link("keys", { key: fromWire(claim.key) })}>${inOrder(shown(fromWire(claim.name)))}</a>`,
  },
  { title: "Lease", cell: (claim) => html`<code>${leaseId(claim.lease.id)}</code>` },
  { title: "Standing", cell: (claim) => html`<${Standing} claim=${claim} />` },
  { title: "Client", cell: (claim) => html`<${Renewers} lease=${claim.lease} />` },
  { title: "Claims", kind: "number", cell: (claim) => keyCount(claim.claims) },
  { title: "Time left", cell: (claim) => html`<${TimeLeft} lease=${claim.lease} />` },
];

const LEASES = [
  { title: "Lease", cell: (lease) => html`<code>${leaseId(lease.id)}</code>` },
  { title: "Renewed by", cell: (lease) => html`<${Renewers} lease=${lease} />` },
  { title: "TTL", kind: "number", cell: (lease) => duration(lease.ttl_seconds) },
  { title: "Time left", cell: (lease) => html`<${TimeLeft} lease=${lease} />` },
  { title: "Keys", kind: "number", cell: (lease) => keyCount(lease.count) },
  {
    title: "First keys",
    kind: "wide",
    cell: (lease) => lease.keys?.map((key) => html`<div><${KeyLink} name=${fromWire(key)} /></div>`),
  },
];

function claimsOf(leases) {
  const claims = leases.flatMap((lease) =>
    (lease.locks ?? []).map((claim) => ({ ...claim, name: claim.name ?? "", lease })),
  );
  return claims.sort(
    (a, b) => fromWire(a.name).localeCompare(fromWire(b.name)) || number(a.ahead?.keys) - number(b.ahead?.keys),
  );
}

/** Finds the leases with claims, because the holder of a lock and its waiters may be on different pages. */
async function scanClaimants(signal) {
  const found = { leases: [], scanned: 0 };
  do {
    const page = await fullPage("leases", "leases", { limit: SCAN_PAGE_LEASES, from: found.next }, { signal });
    found.leases.push(...page.leases.filter((lease) => lease.locks || lease.more_locks));
    found.scanned += SCAN_PAGE_LEASES;
    found.next = page.next;
  } while (found.next && found.scanned < SCANNED_LEASES_MAX);
  return found;
}

export function Leases({ params: { from } }) {
  const request = { limit: PAGE_LEASES, from: from && { revision: from } };
  const result = useLoad((signal) => fullPage("leases", "leases", request, { signal }), [from], 2000);
  const paged = Boolean(from || result.data?.next);
  const claimants = useLoad((signal) => paged && scanClaimants(signal), [paged], 5000);
  const known = [...(result.data?.leases ?? []), ...(claimants.data?.leases ?? [])];
  // The page is more recent than the scan.
  const distinct = new Map(known.toReversed().map((lease) => [lease.id, lease]));
  // A node that hangs must not hold up the list, so the clients are polled apart from it.
  const ids = useRef();
  ids.current = result.data && [...new Set(known.map(({ id }) => id))].slice(0, SCAN_PAGE_LEASES);
  const clients = useLoad(
    (signal) => ids.current && call("renewers", { leases: ids.current }, { signal }),
    [from, Boolean(ids.current)],
    2000,
  );
  const renewers = clients.data?.nodes?.flatMap((node) => node.renewers ?? []) ?? [];
  const content = ({ leases: listed, total, next }) => {
    const withRenewers = (one) => ({ ...one, renewers: renewers.filter(({ lease }) => lease === one.id) });
    const leases = listed.map(withRenewers);
    const all = [...distinct.values()];
    const claims = claimsOf(all.map(withRenewers));
    const scope = claimants.data?.next && `Of the first ${count(SCANNED_LEASES_MAX)} leases, and of those below`;
    const table = html`<${Table} label="Leases" columns=${LEASES} rows=${leases} />`;
    return html`
      <${Failure} error=${clients.error ?? claimants.error} />
      ${all.some((lease) => lease.more_locks) && html`<${Notice} tone="warn">Some leases have too many keys to list all of their locks.<//>`}
      ${claims.length > 0 && html`<${Card} title="Locks and elections" aside=${scope}><${Table} label="Locks" columns=${CLAIMS} rows=${claims} /><//>`}
      <${Card} title="Leases" aside="${count(leases.length)} of ${count(total)}">
        ${leases.length ? table : html`<${Empty} title="No leases">A lease deletes its keys unless its client keeps renewing it.<//>`}
        ${
          (from || next) &&
          html`
            <footer>
              ${from && html`<a href=${link("leases")}>First page</a>`}
              ${next && html`<a href=${link("leases", { from: next.revision })}>Next page</a>`}
            </footer>`
        }
      <//>`;
  };
  return html`
    <${Page} title="Leases" about="Leases, their keys, and who holds which lock." command="etcdctl lease list">
      <${Loaded} result=${result}>${content}<//>
    <//>`;
}

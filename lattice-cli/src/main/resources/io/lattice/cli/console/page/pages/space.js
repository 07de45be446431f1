import { call } from "/api.js";
import { argument, foldersOf, fromWire, shown, toWire } from "/bytes.js";
import { count, number, sentence, size } from "/format.js";
import { useLoad } from "/hooks.js";
import { Bar, Card, Figures, KeyLink, Page, Table } from "/parts/frame.js";
import { Empty, Loaded, Notice } from "/parts/states.js";
import { Treemap } from "/parts/treemap.js";
import { link } from "/route.js";
import { html, useState } from "/preact.js";

const DEPTH = 2;
const TILES_MAX = 60;
const KEYS_MAX = 8;

const bytesOf = (usage) => number(usage.live_bytes) + number(usage.history_bytes);

function rowsOf(view, prefix) {
  const rows = (view.prefixes ?? []).map(({ usage }) => {
    const name = fromWire(usage.prefix);
    const own = name === prefix;
    const ownLabel = prefix ? "(keys in this folder)" : "(top level)";
    return {
      ...usage,
      label: own ? ownLabel : shown(name.slice(prefix.length)),
      href: own ? null : link("space", { prefix: name }),
    };
  });
  return view.rest ? [...rows, { ...view.rest, label: "(other prefixes)" }] : rows;
}

function tilesOf(rows) {
  const tiles = rows.slice(0, TILES_MAX).map((row) => ({
    ...row,
    short: row.label.split(/(?<=.\/)/).at(-1),
    weight: bytesOf(row),
    note: size(bytesOf(row)),
    share: number(row.history_bytes) / bytesOf(row),
  }));
  const rest = rows.slice(TILES_MAX).reduce((total, row) => total + bytesOf(row), 0);
  return [...tiles, { label: "(smaller prefixes)", weight: rest, note: size(rest), share: 0 }].filter(
    ({ weight }) => weight,
  );
}

function Path({ prefix }) {
  const folders = [...new Set([...foldersOf(prefix), prefix])].filter(Boolean);
  return html`
    <nav class="path" aria-label="Folders">
      <a href=${link("space")}>All keys</a>
      ${folders.map(
        (folder, index) =>
          html`<a href=${link("space", { prefix: folder })}>${shown(folder.slice(folders[index - 1]?.length))}</a>`,
      )}
    </nav>`;
}

function TopKeys({ title, heading, keys, amount }) {
  const columns = [
    { title: "Key", kind: "wide", cell: ({ key }) => html`<${KeyLink} name=${fromWire(key)} />` },
    { title: heading, kind: "number", cell: (key) => amount(key.amount) },
  ];
  return html`
    <${Card} title=${title}>
      ${keys ? html`<${Table} label=${title} columns=${columns} rows=${keys.slice(0, KEYS_MAX)} />` : html`<${Empty} title="None" />`}
    <//>`;
}

function Usage({ view, prefix }) {
  const rows = rowsOf(view, prefix);
  if (rows.length === 0) {
    return html`<${Card}><${Empty} title="Nothing is stored here">There are no keys with this prefix, and no history.<//><//>`;
  }
  const { total } = view;
  const columns = [
    { title: "Prefix", kind: "wide", cell: (row) => html`<a class="key" href=${row.href}>${row.label}</a>` },
    { title: "Share", cell: (row) => html`<${Bar} share=${bytesOf(row) / bytesOf(total)} />` },
    { title: "Keys", kind: "number", cell: (row) => count(row.keys) },
    { title: "Live", kind: "number", cell: (row) => size(row.live_bytes) },
    { title: "History", kind: "number", cell: (row) => size(row.history_bytes) },
    { title: "Changes", kind: "number", cell: (row) => count(row.changes) },
  ];
  const figures = [
    ["Keys", count(total.keys)],
    ["Live", size(total.live_bytes)],
    ["History", size(total.history_bytes)],
    ["Quota in use", size(view.stored_bytes)],
  ];
  return html`
    ${view.approximate && html`<${Notice} tone="warn">The sums are approximate, because of a compaction or very many prefixes.<//>`}
    <${Figures} items=${figures} />
    <${Card} title="By prefix" aside="At revision ${view.revision}. The hatched part is history.">
      <${Treemap} items=${tilesOf(rows)} />
      <${Table} label="Prefixes" columns=${columns} rows=${rows} />
    <//>
    <div class="pair">
      <${TopKeys} title="Largest keys" heading="Size" keys=${view.largest} amount=${size} />
      <${TopKeys} title="Most changed keys" heading="Changes" keys=${view.most_changed} amount=${count} />
    </div>`;
}

function Scan({ prefix }) {
  const [progress, setProgress] = useState({});
  const result = useLoad(
    (signal) => call("space", { prefix: toWire(prefix), depth: DEPTH }, { signal, onMessage: setProgress }),
    [],
  );
  const loading = html`
    <p class="state" role="status">${sentence(progress.step ?? "measuring")}.. <${Bar} share=${progress.percent / 100} /></p>`;
  return html`<${Loaded} result=${result} loading=${loading}>${(data) => html`<${Usage} view=${data.result} prefix=${prefix} />`}<//>`;
}

export function Space({ params: { prefix = "" } }) {
  const [scans, setScans] = useState(0);
  return html`
    <${Page}
      title="Space"
      about="Keys and values as clients wrote them. A compaction frees the history."
      tools=${html`<button type="button" onClick=${() => setScans(scans + 1)}>Measure again</button>`}
      command="lattice du ${prefix && argument(prefix)}"
    >
      ${prefix && html`<${Path} prefix=${prefix} />`}
      <${Scan} key="${scans} ${prefix}" prefix=${prefix} />
    <//>`;
}

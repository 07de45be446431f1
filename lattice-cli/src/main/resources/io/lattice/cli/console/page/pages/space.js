import { call } from "/api.js";
import { argument, foldersOf, fromWire, separatorOption, shown, toWire } from "/bytes.js";
import { count, number, sentence, size } from "/format.js";
import { useLoad } from "/hooks.js";
import { Bar, Card, Figures, inOrder, KeyLink, Page, Separator, Table } from "/parts/frame.js";
import { Empty, Loaded, Notice } from "/parts/states.js";
import { Treemap } from "/parts/treemap.js";
import { go, link } from "/route.js";
import { html, useState } from "/preact.js";

const DEPTH = 2;
const TILES_MAX = 60;
const KEYS_MAX = 8;

const bytesOf = (usage) => number(usage.live_bytes) + number(usage.history_bytes);

function rowsOf(view, prefix, separator) {
  const rows = (view.prefixes ?? []).map(({ usage }) => {
    const name = fromWire(usage.prefix);
    const own = name === prefix;
    const ownLabel = prefix ? "(keys in this folder)" : "(top level)";
    return {
      ...usage,
      label: own ? ownLabel : shown(name.slice(prefix.length)),
      href: own ? null : link("space", { prefix: name, separator }),
    };
  });
  return view.rest ? [...rows, { ...view.rest, label: "(other prefixes)" }] : rows;
}

function tilesOf(rows, separator) {
  const tiles = rows.slice(0, TILES_MAX).map((row) => ({
    ...row,
    short: row.label.slice(foldersOf(row.label.slice(0, -1), separator).at(-1)?.length),
    weight: bytesOf(row),
    note: size(bytesOf(row)),
    share: number(row.history_bytes) / bytesOf(row),
  }));
  const rest = rows.slice(TILES_MAX).reduce((total, row) => total + bytesOf(row), 0);
  return [...tiles, { label: "(smaller prefixes)", weight: rest, note: size(rest), share: 0 }].filter(
    ({ weight }) => weight,
  );
}

function Path({ prefix, separator }) {
  const folders = [...new Set([...foldersOf(prefix, separator), prefix])].filter(Boolean);
  return html`
    <nav class="path" aria-label="Folders">
      <a href=${link("space", { separator })}>All keys</a>
      ${folders.map(
        (folder, index) =>
          html`<a href=${link("space", { prefix: folder, separator })}>${shown(folder.slice(folders[index - 1]?.length))}</a>`,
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

function Usage({ view, prefix, separator }) {
  const rows = rowsOf(view, prefix, separator);
  if (rows.length === 0) {
    return html`<${Card}><${Empty} title="Nothing is stored here">There are no keys with this prefix, and no history.<//><//>`;
  }
  const { total } = view;
  const colons = separator === "/" && view.largest?.some(({ key }) => /^[^/]+:[^/]*$/.test(fromWire(key)));
  const columns = [
    { title: "Prefix", kind: "wide", cell: (row) => html`<a class="key" href=${row.href}>${inOrder(row.label)}</a>` },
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
    ["Whole tenant, compressed", size(view.stored_bytes)],
  ];
  return html`
    ${view.approximate && html`<${Notice} tone="warn">The sums are approximate, because of a compaction or very many prefixes.<//>`}
    ${colons && html`<${Notice} tone="accent">Some keys have colons instead of slashes. <a href=${link("space", { prefix, separator: ":" })}>Split at colons</a><//>`}
    <${Figures} items=${figures} />
    <${Card} title="By prefix" aside="At revision ${view.revision}. The hatched part is history.">
      <${Treemap} items=${tilesOf(rows, separator)} />
      <${Table} label="Prefixes" columns=${columns} rows=${rows} />
    <//>
    <div class="pair">
      <${TopKeys} title="Largest keys" heading="Size" keys=${view.largest} amount=${size} />
      <${TopKeys} title="Most changed keys" heading="Changes" keys=${view.most_changed} amount=${count} />
    </div>`;
}

function Scan({ prefix, separator }) {
  const [progress, setProgress] = useState({});
  const result = useLoad(
    (signal) =>
      call(
        "space",
        { prefix: toWire(prefix), separator: toWire(separator), depth: DEPTH },
        { signal, onMessage: setProgress },
      ),
    [],
  );
  const loading = html`
    <p class="state" role="status">${sentence(progress.step ?? "measuring")}.. <${Bar} share=${progress.percent / 100} /></p>`;
  return html`<${Loaded} result=${result} loading=${loading}>${(data) => html`<${Usage} view=${data.result} separator=${separator} prefix=${prefix} />`}<//>`;
}

export function Space({ params: { prefix = "", separator = "/" } }) {
  const [scans, setScans] = useState(0);
  return html`
    <${Page}
      title="Space"
      about="Keys and values as clients wrote them. The quota counts their compressed size. A compaction frees the history."
      tools=${html`
        <${Separator} value=${separator} onApply=${(next) => go("space", { prefix, separator: next })} />
        <button type="button" onClick=${() => setScans(scans + 1)}>Measure again</button>`}
      command="lattice du${prefix && ` ${argument(prefix)}`}${separatorOption(separator)}"
    >
      ${prefix && html`<${Path} prefix=${prefix} separator=${separator} />`}
      <${Scan} key="${scans} ${separator} ${prefix}" separator=${separator} prefix=${prefix} />
    <//>`;
}

import { call } from "/api.js";
import { shown, toText, toWire } from "/bytes.js";
import { count, keyCount, number, plural } from "/format.js";
import { useLoad } from "/hooks.js";
import { Rows, rowOf } from "/keys/rows.js";
import { Empty, Failure, Loading, PossiblyStale } from "/parts/states.js";
import { html, useRef, useState } from "/preact.js";

// A search pauses when it has found this many further keys, or has read this many further bytes of values.
const STEP = { entries: 200, bytes: 64e6 };

function nextPage({ root, at, text, scope, reveal }, from, signal) {
  const request = { prefix: toWire(root), revision: at || 0, from };
  return scope === "values"
    ? call("search-values", { ...request, text: toText(text) ?? shown(text), reveal }, { signal })
    : call("search", { ...request, text: toWire(text), deleted: scope === "deleted", limit: STEP.entries }, { signal });
}

function add(scan, page) {
  for (const entry of page.entries ?? []) {
    scan.entries.set(entry.key, entry);
  }
  scan.keys += number(page.read_keys);
  scan.bytes += number(page.read_bytes);
  scan.hidden += number(page.hidden_keys);
  scan.covered = { total: page.total, revisions: { ...scan.covered?.revisions, ...page.revisions } };
  scan.next = page.next;
  scan.done = !page.next;
}

/** Says what a search has covered, and what not. */
function Coverage({ scan, scope, onReveal }) {
  const { revisions, total } = scan.covered;
  return html`
    <footer class="coverage">
      <span>
        ${count(scan.entries.size)}${scan.done ? "" : "+"} found
        ${scope === "values" && ` in ${count(scan.keys - scan.hidden)} of ${keyCount(total)} values`}
      </span>
      ${scope === "deleted" && number(revisions.oldest) > 1 && html`<span>Deletions up to revision ${revisions.oldest} are compacted.</span>`}
      ${scan.hidden > 0 && html`<span>Not searched: ${plural(scan.hidden, "secret")}. <button type="button" class="link" onClick=${onReveal}>Search secrets too</button></span>`}
    </footer>`;
}

/** Lists the keys that match a text, as the pages arrive. The `scope` is "values", "deleted", or empty for names. */
export function Matches({ root, at, text, scope, loads, selected, onSelect }) {
  const [wanted, setWanted] = useState(STEP);
  const [reveal, setReveal] = useState(false);
  const [, setPages] = useState(0);
  const found = useRef({});
  if (found.current.loads !== loads || found.current.reveal !== reveal) {
    found.current = { loads, reveal, entries: new Map(), keys: 0, bytes: 0, hidden: 0 };
  }
  const scan = found.current;
  const search = async (signal) => {
    while (!scan.done && scan.entries.size < wanted.entries && scan.bytes < wanted.bytes) {
      add(scan, await nextPage({ root, at, text, scope, reveal }, scan.next, signal));
      setPages((pages) => pages + 1);
    }
    return scan;
  };
  const { data, error, reload } = useLoad(search, [loads, wanted, reveal]);
  const more = {
    id: "more",
    level: 1,
    label: "Search further",
    tone: "accent",
    action: () => setWanted({ entries: scan.entries.size + STEP.entries, bytes: scan.bytes + STEP.bytes }),
  };
  const matches = Array.from(scan.entries.values(), (entry) => ({
    ...rowOf(entry, "", 1),
    ...(scope === "deleted" && { note: `deleted in ${entry.mod_revision}` }),
  }));
  const rows = data && !scan.done ? [...matches, more] : matches;
  return html`
    <${PossiblyStale} revisions=${scan.covered?.revisions} brief />
    ${rows.length > 0 && html`<${Rows} label="Matching keys" wrap rows=${rows} selected=${selected} onSelect=${onSelect} />`}
    ${scan.done && rows.length === 0 && html`<${Empty} title="No match">${!scope && "No key has this text in its name. You can also search values and deleted keys."}<//>`}
    ${!data && !error && html`<${Loading}>Searching…<//>`}
    <${Failure} error=${error} retry=${reload} />
    ${scan.covered && html`<${Coverage} scan=${scan} scope=${scope} onReveal=${() => setReveal(true)} />`}`;
}

import { call } from "/api.js";
import { toWire } from "/bytes.js";
import { count } from "/format.js";
import { useLoad } from "/hooks.js";
import { Rows, rowOf } from "/keys/rows.js";
import { Empty, Failure, Loading } from "/parts/states.js";
import { html, useRef, useState } from "/preact.js";

const PAGE_ENTRIES = 200;

/** Lists the keys whose names contain a text, as the pages arrive. */
export function Matches({ root, at, text, loads, selected, onSelect }) {
  const [wanted, setWanted] = useState(PAGE_ENTRIES);
  const [, setPages] = useState(0);
  const found = useRef({});
  if (found.current.loads !== loads) {
    found.current = { loads, entries: [] };
  }
  const search = async (signal) => {
    const scan = found.current;
    while (!scan.done && scan.entries.length < wanted) {
      const request = {
        prefix: toWire(root),
        text: toWire(text),
        revision: at || 0,
        limit: PAGE_ENTRIES,
        from: scan.next,
      };
      const page = await call("search", request, { signal });
      Object.assign(scan, { entries: [...scan.entries, ...(page.entries ?? [])], next: page.next, done: !page.next });
      setPages((pages) => pages + 1);
    }
    return scan;
  };
  const { data, error, reload } = useLoad(search, [loads, wanted]);
  const { entries, done } = found.current;
  const more = {
    id: "more",
    level: 1,
    label: "Show more",
    tone: "accent",
    action: () => setWanted(entries.length + PAGE_ENTRIES),
  };
  const rows = [...entries.map((entry) => rowOf(entry, "", 1)), ...(data && !done ? [more] : [])];
  return html`
    ${rows.length > 0 && html`<${Rows} label="Matching keys" rows=${rows} selected=${selected} onSelect=${onSelect} />`}
    ${done && rows.length === 0 && html`<${Empty} title="No match">No key has this text in its name.<//>`}
    ${!data && !error && html`<${Loading}>Searching…<//>`}
    <${Failure} error=${error} retry=${reload} />
    ${entries.length > 0 && html`<footer>${count(entries.length)}${done ? "" : "+"} found</footer>`}`;
}

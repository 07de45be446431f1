import { fullPage } from "/api.js";
import { foldersOf, toWire } from "/bytes.js";
import { keyCount, number } from "/format.js";
import { Rows, rowOf } from "/keys/rows.js";
import { Empty, Failure, Loading, PossiblyStale } from "/parts/states.js";
import { html, useEffect, useRef, useState } from "/preact.js";

const PAGE_ENTRIES = 200;

/** Holds the pages that were loaded of each folder. Later pages read the revision of the first. */
function useFolders(at, separator) {
  const [folders, setFolders] = useState(new Map());
  const latest = useRef(new Map());
  const load = async (prefix, before) => {
    const request = {
      prefix: toWire(prefix),
      separator: toWire(separator),
      revision: at || 0,
      limit: PAGE_ENTRIES,
      from: before?.next,
    };
    const update = (folder) => {
      if (latest.current.get(prefix) === request) {
        setFolders((all) => new Map(all).set(prefix, { ...all.get(prefix), ...folder }));
      }
    };
    latest.current.set(prefix, request);
    update({ loading: true, error: null });
    try {
      const page = await fullPage("browse", "entries", request);
      const entries = [...(before?.entries ?? []), ...page.entries];
      update({
        entries,
        next: page.next,
        revisions: before?.revisions ?? page.revisions,
        total: page.total ?? before.total,
        loading: false,
      });
    } catch (error) {
      update({ error, loading: false });
    }
  };
  const forget = (prefix) => latest.current.delete(prefix);
  return {
    folders,
    load,
    forget,
    isKnown: (prefix) => latest.current.has(prefix),
    forgetAll: () => latest.current.clear(),
  };
}

function lastRow(prefix, folder, level, load) {
  const row = { id: `rest ${prefix}`, level };
  if (folder.error) {
    return [{ ...row, label: `${folder.error.message}: try again`, tone: "bad", action: () => load(prefix) }];
  }
  if (folder.loading && (folder.next || !folder.entries)) {
    return [{ ...row, label: "Loading…" }];
  }
  return folder.next ? [{ ...row, label: "Show more", tone: "accent", action: () => load(prefix, folder) }] : [];
}

export function Tree({ root, at, separator, loads, selected, onSelect }) {
  const { folders, load, forget, forgetAll, isKnown } = useFolders(at, separator);
  const [open, setOpen] = useState([]);
  const parents = foldersOf(selected?.slice(0, -1) ?? "", separator).filter(
    (name) => name.length > root.length && name.startsWith(root),
  );
  useEffect(() => setOpen((before) => [...new Set([...before, ...parents])]), [selected]);
  useEffect(forgetAll, [loads]);
  useEffect(() => {
    for (const prefix of [root, ...open].filter((name) => !isKnown(name))) {
      load(prefix);
    }
  }, [open, loads]);
  const toggle = ({ name }) => {
    forget(name);
    setOpen(open.includes(name) ? open.filter((other) => other !== name) : [...open, name]);
  };
  const rowsOf = (prefix, level) => {
    const folder = folders.get(prefix) ?? { loading: true };
    const own = (folder.entries ?? []).flatMap((entry) => {
      const row = rowOf(entry, prefix, level);
      return row.folder && open.includes(row.name) ? [{ ...row, open: true }, ...rowsOf(row.name, level + 1)] : [row];
    });
    return [...own, ...lastRow(prefix, folder, level, load)];
  };
  const top = folders.get(root);
  if (!top?.entries) {
    return top?.error ? html`<${Failure} error=${top.error} retry=${() => load(root)} />` : html`<${Loading} />`;
  }
  const rows = rowsOf(root, 1);
  const revisions = [root, ...open].map((name) => folders.get(name)?.revisions).find((read) => read?.possibly_stale);
  const warning = html`<${PossiblyStale} revisions=${revisions} brief />`;
  if (rows.length === 0) {
    return html`${warning}<${Empty} title="No keys">${root ? "No key has this prefix." : "This tenant is empty."}<//>`;
  }
  return html`
    ${warning}
    <${Rows} label="Keys" rows=${rows} selected=${selected} onSelect=${onSelect} onToggle=${toggle} />
    <footer>${keyCount(top.total)} ${number(top.total.keys) === 1 ? "key" : "keys"}</footer>`;
}

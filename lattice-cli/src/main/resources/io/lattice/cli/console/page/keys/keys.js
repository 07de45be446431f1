import { argument, separatorOption, shown } from "/bytes.js";
import { revisionAt } from "/format.js";
import { useMoment } from "/hooks.js";
import { DeletePrefixDialog } from "/keys/deletions.js";
import { Detail } from "/keys/detail.js";
import { EditDialog } from "/keys/edits.js";
import { Matches } from "/keys/matches.js";
import { Tree } from "/keys/tree.js";
import { Card, Choice, Filter, inOrder, Page, Separator } from "/parts/frame.js";
import { Empty, Failure, Notice } from "/parts/states.js";
import { go, link } from "/route.js";
import { html, useState } from "/preact.js";

const SCOPES = [
  ["", "Key names"],
  ["values", "Values"],
  ["deleted", "Deleted keys"],
];

function Folder({ name, separator, onDelete }) {
  return html`
    <${Card}>
      <div class="title">
        <h2 class="key">${inOrder(shown(name))}</h2>
        ${onDelete && html`<button type="button" onClick=${onDelete}>Delete all keys</button>`}
      </div>
      <p class="facts">
        <a href=${link("changes", { prefix: name })}>Its changes</a>
        <a href=${link("space", { prefix: name, separator })}>Its space</a>
        <a href=${link("keys", { root: name, scope: "deleted" })}>Its deleted keys</a>
        <a href=${link("keys", { root: name, separator })}>Show only this folder</a>
      </p>
    <//>`;
}

function commandOf({ key, folder, at, separator }) {
  if (key) {
    return `lattice history ${argument(key)}${at ? ` --revision ${at}` : ""}`;
  }
  return `lattice du ${folder ? `${argument(folder)} ` : ""}--depth 1${separatorOption(separator)}`;
}

export function Keys({ params, writable }) {
  const { key, folder, root = "", search = "", separator = "/" } = params;
  const [scope, scopeName] = SCOPES.find(([name]) => name === params.scope) ?? SCOPES[0];
  const at = /^\d+$/.test(params.at) ? params.at : "";
  const [loads, setLoads] = useState(0);
  // A dialog keeps its own prefix, because the Back button changes the URL while it is open.
  const [dialog, setDialog] = useState(null);
  const editable = writable && !at;
  const change = (changed) => go("keys", { ...params, ...changed });
  const select = (entry) => change({ key: entry.folder ? "" : entry.name, folder: entry.folder ? entry.name : "" });
  const reload = () => setLoads((last) => last + 1);
  const moment = useMoment(change);
  const created = (name) => {
    change({ key: name, folder: "" });
    reload();
  };
  const tools = html`
    <${Choice} label="Search in" options=${SCOPES} value=${scope} onApply=${(next) => change({ scope: next })} />
    <${Filter} label="Search ${scopeName.toLowerCase()}" value=${search} onApply=${(text) => change({ search: text })} />
    <${Filter} label="As of revision or time" value=${at} onApply=${moment.travel} />
    <button type="button" onClick=${reload}>Reload</button>
    ${editable && html`<button type="button" class="primary" onClick=${() => setDialog({ create: folder ?? root })}>New key</button>`}`;
  const List = search || scope === "deleted" ? Matches : Tree;
  const close = () => setDialog(null);
  return html`
    <${Page} title="Keys" tools=${tools} command=${commandOf({ key, folder, at, separator })}>
      <${Failure} error=${moment.error} />
      ${at && html`<${Notice} tone="accent">You see the keys as of ${revisionAt(at, params.time)}. <a href=${link("keys", { ...params, at: "", time: "" })}>Back to now</a><//>`}
      <div class="browser">
        <${Card}>
          <div class="root">
            <${Filter} label="Only this prefix" value=${root} onApply=${(next) => change({ root: next })} />
            <${Separator} value=${separator} onApply=${(next) => change({ separator: next, folder: "" })} />
          </div>
          <${List} key=${JSON.stringify([root, at, search, scope, separator])} scope=${scope} separator=${separator} root=${root} at=${at} text=${search} loads=${loads} selected=${key ?? folder} onSelect=${select} />
        <//>
        <div class="stack">
          ${key && html`<${Detail} key="${at} ${key}" name=${key} at=${at} loads=${loads} editable=${editable} onChanged=${reload} />`}
          ${!key && folder && html`<${Folder} name=${folder} separator=${separator} onDelete=${editable && (() => setDialog({ prefix: folder }))} />`}
          ${!key && !folder && html`<${Card}><${Empty} title="Choose a key">Its value and its history appear here. The arrow keys move through the tree.<//><//>`}
        </div>
      </div>
      ${dialog?.create !== undefined && html`<${EditDialog} name=${dialog.create} onChanged=${created} onClose=${close} />`}
      ${dialog?.prefix && html`<${DeletePrefixDialog} prefix=${dialog.prefix} onChanged=${reload} onClose=${close} />`}
    <//>`;
}

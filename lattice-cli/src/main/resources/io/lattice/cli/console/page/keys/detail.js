import { call } from "/api.js";
import { fromWire, shown, toArray, toWire } from "/bytes.js";
import { leaseId, moment, number, size } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { DeleteKeyDialog, EditDialog } from "/keys/edits.js";
import { Diff, Value } from "/keys/value.js";
import { Card } from "/parts/frame.js";
import { Empty, Failure, Loaded } from "/parts/states.js";
import { link } from "/route.js";
import { html, useState } from "/preact.js";

const FORMATS = { TEXT: "Text", JSON: "JSON", KUBERNETES: "Kubernetes", BINARY: "Binary", HIDDEN: "Secret" };

function download(kv) {
  const anchor = document.createElement("a");
  anchor.href = URL.createObjectURL(new Blob([toArray(fromWire(kv.value))], { type: "application/octet-stream" }));
  anchor.download = `value-${kv.mod_revision}.bin`;
  anchor.click();
  URL.revokeObjectURL(anchor.href);
}

function Current({ name, latest, onReveal, onEdit, onDelete }) {
  const kv = latest?.version.kv;
  const title = html`<h2 class="key">${shown(name)}</h2>`;
  if (!kv) {
    const text = latest ? `Revision ${latest.version.revision} has deleted it.` : "The history has no trace of it.";
    return html`<${Card}><div class="title">${title}</div><${Empty} title="This key does not exist">${text}<//><//>`;
  }
  const hidden = latest.format === "HIDDEN";
  const secret = html`
    <${Empty} title="This is a Secret"><button type="button" onClick=${onReveal}>Show its value</button><//>`;
  return html`
    <${Card}>
      <div class="title">
        ${title}
        ${!hidden && html`<button type="button" onClick=${() => download(kv)}>Download</button>`}
        ${onEdit && latest.editable && html`<button type="button" onClick=${onEdit}>Edit</button>`}
        ${onDelete && html`<button type="button" onClick=${onDelete}>Delete</button>`}
      </div>
      <p class="facts">
        <span class="badge accent">${latest.kind ?? FORMATS[latest.format ?? "TEXT"]}</span>
        <span>${size(latest.value_bytes)}</span>
        <span>version ${kv.version}</span>
        <span>created in revision ${kv.create_revision}</span>
        ${kv.lease && html`<a href=${link("leases", { from: kv.lease })}>lease ${leaseId(kv.lease)}</a>`}
      </p>
      ${hidden ? secret : html`<${Value} view=${latest} />`}
    <//>`;
}

function Version({ name, view, oldest }) {
  const { revision, second, kv } = view.version;
  const made = kv?.version === "1" ? ["good", "created"] : ["accent", "updated"];
  const [tone, word] = kv ? made : ["bad", "deleted"];
  return html`
    <li>
      <p class="facts">
        <span class="badge ${tone}">${word}</span>
        <a href=${link("keys", { key: name, at: Math.max(revision, oldest) })}>revision ${revision}</a>
        <span>${moment(second)}</span>
        ${kv && html`<span>${size(view.value_bytes)}</span>`}
      </p>
      ${view.diff && html`<${Diff} lines=${view.diff} />`}
      ${!view.diff && view.text && html`<details><summary>Value</summary><${Value} view=${view} /></details>`}
    </li>`;
}

function History({ name, view, query }) {
  const [pages, setPages] = useState([]);
  const action = useAction();
  const all = [view, ...pages];
  const { older } = all.at(-1);
  const loadOlder = async () => setPages([...pages, await call("versions", { ...query, revision: older })]);
  const compacted = number(view.revisions.oldest) > 1;
  return html`
    <${Card} title="History" aside="Newest first">
      <ol class="versions">
        ${all.flatMap((page) => page.versions ?? []).map((one) => html`<${Version} key=${one.version.revision} name=${name} view=${one} oldest=${view.revisions.oldest} />`)}
      </ol>
      <footer>
        <${Failure} error=${action.error} />
        ${older && html`<button type="button" disabled=${action.busy} onClick=${() => action.run(loadOlder)}>Show older versions</button>`}
        ${!older && (compacted ? `The history up to revision ${view.revisions.oldest} is compacted.` : "The history begins here.")}
      </footer>
    <//>`;
}

/** Shows a key's value and history. The server sends the value of a Secret only once the user has asked for it. */
export function Detail({ name, at, loads, editable, onChanged }) {
  const [reveal, setReveal] = useState(false);
  const [dialog, setDialog] = useState(null);
  const query = { key: toWire(name), revision: at || 0, reveal };
  const result = useLoad((signal) => call("versions", query, { signal }), [reveal, loads]);
  const content = (view) => {
    const latest = view.versions?.[0];
    const opening = (Dialog) => editable && (() => setDialog({ Dialog, kv: latest.version.kv }));
    return html`
      <${Current} name=${name} latest=${latest} onReveal=${() => setReveal(true)} onEdit=${opening(EditDialog)} onDelete=${opening(DeleteKeyDialog)} />
      ${latest && html`<${History} name=${name} view=${view} query=${query} />`}`;
  };
  return html`
    <${Loaded} result=${result}>${content}<//>
    ${dialog && html`<${dialog.Dialog} name=${name} kv=${dialog.kv} onChanged=${onChanged} onClose=${() => setDialog(null)} />`}`;
}

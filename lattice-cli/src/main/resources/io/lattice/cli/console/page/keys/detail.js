import { call } from "/api.js";
import { fromWire, shown, toArray, toWire } from "/bytes.js";
import { duration, leaseId, moment, number, size } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { DeleteKeyDialog } from "/keys/deletions.js";
import { EditDialog, RestoreDialog } from "/keys/edits.js";
import { Diff, Value } from "/keys/value.js";
import { Card, inOrder } from "/parts/frame.js";
import { Empty, Failure, Loaded, PossiblyStale } from "/parts/states.js";
import { current, link } from "/route.js";
import { html, useState } from "/preact.js";

const POLL_MS = 2000;
const FORMATS = { TEXT: "Text", JSON: "JSON", KUBERNETES: "Kubernetes", BINARY: "Binary", HIDDEN: "Secret" };

function download(kv) {
  const anchor = document.createElement("a");
  anchor.href = URL.createObjectURL(new Blob([toArray(fromWire(kv.value))], { type: "application/octet-stream" }));
  anchor.download = `value-${kv.mod_revision}.bin`;
  anchor.click();
  URL.revokeObjectURL(anchor.href);
}

const age = (second) => (second ? ` ${duration(Math.max(0, Date.now() / 1000 - second))} ago` : "");

function Current({ name, latest, unfolded, onUnfold, onReveal, onEdit, onDelete }) {
  const kv = latest?.version.kv;
  const title = html`<h2 class="key">${inOrder(shown(name))}</h2>`;
  if (!kv) {
    const text = latest
      ? `Revision ${latest.version.revision} deleted it${age(latest.version.second)}.`
      : "The history has no trace of it.";
    return html`<${Card}><div class="title">${title}</div><${Empty} title="This key does not exist">${text}<//><//>`;
  }
  const hidden = latest.format === "HIDDEN";
  const secret = html`
    <${Empty} title="This is a Secret or a private key"><button type="button" onClick=${onReveal}>Show its value</button><//>`;
  return html`
    <${Card}>
      <div class="title">
        ${title}
        ${!hidden && html`<button type="button" onClick=${() => download(kv)}>Download</button>`}
        ${onEdit && !hidden && html`<button type="button" disabled=${!latest.editable} onClick=${onEdit}>Edit</button>`}
        ${onDelete && html`<button type="button" onClick=${onDelete}>Delete</button>`}
      </div>
      <p class="facts">
        <span class="badge accent">${latest.kind ?? FORMATS[latest.format ?? "TEXT"]}</span>
        <span>${size(latest.value_bytes)}</span>
        <span>version ${kv.version}</span>
        <span>created in revision ${kv.create_revision}</span>
        ${latest.version.second && html`<span>written${age(latest.version.second)}</span>`}
        ${kv.lease && html`<a href=${link("leases", { from: kv.lease })}>lease ${leaseId(kv.lease)}</a>`}
        ${(latest.folded || unfolded) && html`<button type="button" class="link" onClick=${onUnfold}>${unfolded ? "Fold" : "Show"} managedFields</button>`}
      </p>
      ${hidden ? secret : html`<${Value} view=${latest} />`}
      ${onEdit && latest.uneditable_reason && html`<footer>This value cannot be edited here, because ${latest.uneditable_reason}.</footer>`}
    <//>`;
}

function Version({ name, view, oldest, onRestore }) {
  const { revision, second, kv } = view.version;
  const at = String(Math.max(revision, oldest));
  const { root, separator } = current().params;
  const made = kv?.version === "1" ? ["good", "created"] : ["accent", "updated"];
  const [tone, word] = kv ? made : ["bad", "deleted"];
  return html`
    <li>
      <p class="facts">
        <span class="badge ${tone}">${word}</span>
        <a href=${link("keys", { key: name, at, root, separator })}>revision ${revision}</a>
        <span>${moment(second)}</span>
        ${kv && html`<span>${size(view.value_bytes)}</span>`}
        ${kv && onRestore && html`<button type="button" aria-label="Restore revision ${revision}" onClick=${() => onRestore({ version: view.version, at })}>Restore</button>`}
      </p>
      ${view.diff && html`<${Diff} lines=${view.diff} />`}
      ${!view.diff && view.text && html`<details><summary>Value</summary><${Value} view=${view} /></details>`}
    </li>`;
}

const newestOf = (view) => view?.versions?.[0].version.revision;

/** The list stands still once it has older pages, because new versions would leave a gap above those. */
function History({ name, view, query, onRestore }) {
  const [pages, setPages] = useState(null);
  const action = useAction();
  const all = pages ?? [view];
  const newer = html`<button type="button" class="link" onClick=${() => setPages(null)}>Show newer versions</button>`;
  const { older } = all.at(-1);
  const loadOlder = async () => setPages([...all, await call("versions", { ...query, revision: older })]);
  const compacted = number(view.revisions.oldest) > 1;
  return html`
    <${Card} title="History" aside=${newestOf(all[0]) === newestOf(view) ? "Newest first" : newer}>
      <ol class="versions">
        ${all.flatMap((page) => page.versions ?? []).map((one) => html`<${Version} key=${one.version.revision} name=${name} view=${one} oldest=${view.revisions.oldest} onRestore=${one.version.revision !== newestOf(view) && onRestore} />`)}
      </ol>
      <footer>
        <${Failure} error=${action.error} />
        ${older && html`<button type="button" disabled=${action.busy} onClick=${() => action.run(loadOlder)}>Show older versions</button>`}
        ${!older && (compacted ? `The history up to revision ${view.revisions.oldest} is compacted.` : "The history begins here.")}
      </footer>
    <//>`;
}

async function poll(query, signal, previous) {
  const view = await call("versions", { ...query, known_revision: newestOf(previous) }, { signal });
  return view.unchanged ? { ...previous, revisions: view.revisions } : view;
}

/** Shows a key's value and history. The server sends the value of a Secret only once the user has asked for it. */
export function Detail({ name, at, loads, editable, onChanged }) {
  const [reveal, setReveal] = useState(false);
  const [dialog, setDialog] = useState(null);
  const [unfolded, setUnfolded] = useState(false);
  const query = { key: toWire(name), revision: at || 0, reveal, managed_fields: unfolded };
  const result = useLoad((signal, previous) => poll(query, signal, previous), [query, loads], at ? 0 : POLL_MS);
  const content = (view) => {
    const latest = view.versions?.[0];
    const writable = editable && !view.revisions.possibly_stale;
    const open = (Dialog, more) => setDialog({ Dialog, props: { kv: latest.version.kv, ...more } });
    return html`
      <${PossiblyStale} revisions=${view.revisions} />
      <${Current}
        name=${name}
        latest=${latest}
        unfolded=${unfolded}
        onUnfold=${() => setUnfolded(!unfolded)}
        onReveal=${() => setReveal(true)}
        onEdit=${writable && (() => open(EditDialog))}
        onDelete=${writable && (() => open(DeleteKeyDialog))}
      />
      ${latest && html`<${History} name=${name} view=${view} query=${query} onRestore=${writable && ((old) => open(RestoreDialog, old))} />`}`;
  };
  return html`
    <${Loaded} result=${result}>${content}<//>
    ${dialog && html`<${dialog.Dialog} name=${name} reveal=${reveal} ...${dialog.props} onChanged=${onChanged} onClose=${() => setDialog(null)} />`}`;
}

// The dialogs that write a value.

import { inOrder } from "/parts/frame.js";
import { fromText, fromWire, shown, toText, toWire } from "/bytes.js";
import { moment, sentence } from "/format.js";
import { draftOf, jsonError, looksLikeJson } from "/keys/draft.js";
import { useReview } from "/keys/review.js";
import { Dialog } from "/parts/dialog.js";
import { Notice } from "/parts/states.js";
import { html, useState } from "/preact.js";

/** Edits the value `kv` of a key, or creates a key if there is no `kv`. */
export function EditDialog({ name, kv, reveal, onChanged, onClose }) {
  const [draft] = useState(() => draftOf(toText(fromWire(kv?.value))));
  const [typed, setTyped] = useState(toText(name) ?? "");
  const [text, setText] = useState(draft.text);
  const [edit, setEdit] = useState(null);
  const key = kv ? name : fromText(typed);
  const json = draft.json || (kv?.value ? /^\s*\{\s*"/.test(text) : looksLikeJson(text));
  const invalid = json && jsonError(text);
  const onDone = () => {
    onChanged(key);
    onClose();
  };
  const verb = `${kv ? "Save" : "Create the key"}${invalid ? " with invalid JSON" : ""}`;
  const review = useReview({ edit, seen: kv?.mod_revision, reveal, verb, onDone });
  const begin = () => setEdit({ key: toWire(key), value: toWire(fromText(draft.stored(text))), lease: kv?.lease });
  const buttons = edit
    ? { ...review.buttons, danger: review.buttons.danger || invalid, onBack: () => setEdit(null) }
    : { confirm: "Review the change", onConfirm: begin };
  const field = html`<label>Key<input required value=${typed} spellcheck=${false} onInput=${(event) => setTyped(event.target.value)} /></label>`;
  const editor = html`
    <label>Value<textarea value=${text} spellcheck=${false} onInput=${(event) => setText(event.target.value)} /></label>
    ${!invalid && html`<small>${json && "The JSON is valid."} ${draft.notes.join(" ")}</small>`}`;
  return html`
    <${Dialog} title=${kv ? "Edit the value" : "New key"} wide unsaved=${text !== draft.text} onClose=${onClose} ...${buttons}>
      ${kv || edit ? html`<code>${inOrder(shown(key))}</code>` : field}
      ${edit ? review.content : editor}
      ${invalid && html`<${Notice} tone="bad">This is not valid JSON. ${sentence(invalid)}<//>`}
    <//>`;
}

/** Writes an old `version` of a key again. It can be read at the revision `at`, and `kv` is the current value. */
export function RestoreDialog({ name, kv, version, at, reveal, onChanged, onClose }) {
  const onDone = () => {
    onChanged(name);
    onClose();
  };
  const edit = { key: toWire(name), restore_revision: at, lease: kv?.lease ?? version.kv.lease };
  const verb = kv ? "Replace the value" : "Create the key again";
  const review = useReview({ edit, seen: kv?.mod_revision, reveal, verb, onDone });
  const time = version.second ? ` (${moment(version.second)})` : "";
  return html`
    <${Dialog} title="Restore the value of revision ${version.revision}${time}" wide onClose=${onClose} ...${review.buttons}>
      <code>${inOrder(shown(name))}</code>
      ${review.content}
    <//>`;
}

// The last step before a value is written. It shows the effect on the key as that is now, and the write is guarded by the
// revision that was shown.

import { call } from "/api.js";
import { leaseId } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { Diff, Value } from "/keys/value.js";
import { Failure, Loaded, Notice } from "/parts/states.js";
import { html, useState } from "/preact.js";

export const UNKNOWN = "The connection broke, so the change may or may not have been made. It was not repeated.";

function surpriseOf(preview, seen) {
  if (preview.revision === seen) {
    return "";
  }
  if (!preview.revision) {
    return "This key was deleted meanwhile.";
  }
  return `${seen ? "This key was changed meanwhile" : "This key exists already"}. You would overwrite its value of revision ${preview.revision}.`;
}

function Effect({ preview }) {
  if (preview.unchanged) {
    return html`<p>The key has exactly this value, so there is nothing to write.</p>`;
  }
  const lease = preview.lease ? `It will expire with lease ${leaseId(preview.lease)}.` : "It will have no lease.";
  return html`
    <p>${preview.revision ? "This replaces the key's value." : "This creates the key."} ${lease}</p>
    ${preview.hidden && html`<p>The value is secret, and is not shown here.</p>`}
    ${preview.diff && html`<${Diff} lines=${preview.diff} />`}
    ${preview.created && html`<${Value} view=${preview.created} />`}`;
}

/**
 * Reviews a KeyEdit, or nothing while `edit` is null. Returns the `content` and the `buttons` of its dialog.
 *
 * `seen` is the key's revision when the dialog was opened, and `verb` is the button's text if that still holds.
 */
export function useReview({ edit, seen, reveal, verb, onDone }) {
  const action = useAction();
  const [failed, setFailed] = useState({ count: 0 });
  const [accepted, setAccepted] = useState(false);
  const result = useLoad((signal) => edit && call("preview", { edit, reveal }, { signal }), [edit, failed.count]);
  const preview = result.data;
  const surprise = preview && surpriseOf(preview, seen);
  const leaseEnded = preview && edit.lease && !preview.revision && !preview.lease;
  const write = async () => {
    const { outcome } = await call("edit", { ...edit, revision: preview.revision, lease: preview.lease });
    if (outcome === "DONE") {
      onDone();
    } else {
      setFailed({ count: failed.count + 1, text: outcome ? "Nothing was saved." : UNKNOWN });
    }
  };
  const permanence = () => html`
    <${Notice} tone="bad">
      The key's lease ${leaseId(edit.lease)} has ended. Without a lease, a lock or a registration never expires.
      <label class="check">
        <input type="checkbox" checked=${accepted} onChange=${() => setAccepted(!accepted)} />Keep the key until somebody deletes it
      </label>
    <//>`;
  const content = html`
    ${(failed.text || surprise) && html`<${Notice} tone="warn">${failed.text} ${!preview?.unchanged && surprise}<//>`}
    ${leaseEnded && permanence()}
    <${Loaded} result=${result}>${() => html`<${Effect} preview=${preview} />`}<//>
    <${Failure} error=${action.error} />`;
  const otherVerb = surprise && (preview.revision ? "Overwrite it" : "Create it again");
  const buttons = {
    confirm: preview && !preview.unchanged && (leaseEnded ? "Create it without a lease" : otherVerb || verb),
    danger: Boolean(surprise || leaseEnded),
    writing: Boolean(action.busy),
    blocked: Boolean(leaseEnded && !accepted),
    onConfirm: () => action.run(write),
  };
  return { content, buttons };
}

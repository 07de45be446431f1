// The dialogs that delete keys. Each deletion is guarded by the revision that the user has seen.

import { inOrder } from "/parts/frame.js";
import { call } from "/api.js";
import { shown, toWire } from "/bytes.js";
import { keyCount, number } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { UNKNOWN } from "/keys/review.js";
import { Value } from "/keys/value.js";
import { Dialog } from "/parts/dialog.js";
import { Failure, Loaded, Notice } from "/parts/states.js";
import { html, useState } from "/preact.js";

/** Sends edits. After one that was not done, `problem` has its outcome and what is stored now. */
function useEdit({ onChanged, onClose }) {
  const action = useAction();
  const [problem, setProblem] = useState(null);
  const send = (name, edit) =>
    action.run(async () => {
      const { outcome } = await call("edit", { key: toWire(name), ...edit });
      if (outcome === "DONE") {
        onChanged(name);
        onClose();
        return;
      }
      setProblem({ outcome });
      const now = await call("versions", { key: toWire(name) });
      if (!now.revisions.possibly_stale) {
        setProblem({ outcome, read: true, latest: now.versions?.[0] });
      }
      onChanged(name);
    });
  return { ...action, problem, send };
}

function Problem({ problem, conflict }) {
  if (!problem) {
    return null;
  }
  const { outcome, read, latest } = problem;
  const kv = latest?.version.kv;
  const hidden = latest?.format === "HIDDEN";
  const has = hidden ? "holds a Secret, which is not shown here." : "has this value:";
  const now = kv ? `Since revision ${kv.mod_revision}, the key ${has}` : "The key does not exist now.";
  return html`
    <${Notice} tone="warn">${outcome ? conflict : UNKNOWN} ${read && now}<//>
    ${kv && !hidden && html`<${Value} view=${latest} />`}`;
}

export function DeleteKeyDialog({ name, kv, onChanged, onClose }) {
  const { problem, send, busy, error } = useEdit({ onChanged, onClose });
  const revision = (problem?.read ? problem.latest?.version.kv : kv)?.mod_revision ?? 0;
  return html`
    <${Dialog} title="Delete this key?" confirm=${revision !== 0 && "Delete the key"} danger writing=${busy} onConfirm=${() => send(name, { revision, delete_key: true })} onClose=${onClose}>
      <code>${inOrder(shown(name))}</code>
      <p>You can undo this on the page Changes until the history is compacted.</p>
      <${Problem} problem=${problem} conflict="Nothing was deleted, because somebody else has changed this key." />
      <${Failure} error=${error} />
    <//>`;
}

export function DeletePrefixDialog({ prefix, onChanged, onClose }) {
  const { problem, send, busy, error } = useEdit({ onChanged, onClose });
  const counted = useLoad((signal) => call("browse", { prefix: toWire(prefix), limit: 1 }, { signal }), [problem]);
  const { total, revisions } = counted.data ?? {};
  const keys = `${keyCount(total)} ${number(total?.keys) === 1 ? "key" : "keys"}`;
  return html`
    <${Dialog}
      title="Delete all keys with this prefix?"
      confirm=${total?.keys && `Delete ${keys}`}
      danger
      writing=${busy}
      onConfirm=${() => send(prefix, { revision: revisions.read, delete_prefix: true })}
      onClose=${onClose}
    >
      <code>${inOrder(shown(prefix))}</code>
      ${problem && html`<${Notice} tone="warn">${problem.outcome ? "Nothing was deleted, because keys were added after the count." : UNKNOWN}<//>`}
      <${Loaded} result=${counted}>
        ${() => html`<p>It has ${keys}. You can undo this on the page Changes until the history is compacted.</p>`}
      <//>
      <${Failure} error=${error} />
    <//>`;
}

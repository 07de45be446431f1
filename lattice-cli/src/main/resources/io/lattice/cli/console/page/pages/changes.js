import { call } from "/api.js";
import { argument, fromWire, toText, toWire } from "/bytes.js";
import { count, moment, number, plural, size } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { UndoDialog } from "/pages/undo.js";
import { Card, Filter, KeyLink, Page } from "/parts/frame.js";
import { Empty, Failure, Loaded } from "/parts/states.js";
import { go } from "/route.js";
import { html, useState } from "/preact.js";

const LIVE_ROWS_MAX = 200;
const KINDS = { created: "good", updated: "accent", deleted: "bad" };

/** Puts the revisions since the previous poll on top. If there are too many of them, the list begins anew. */
async function poll(prefix, signal, previous) {
  const first = previous ? number(previous.revisions.read) + 1 : 0;
  const view = await call("changes", { prefix: toWire(prefix), first_revision: first }, { signal });
  const joins = previous && !view.older;
  const changes = [...(view.changes ?? []), ...(joins ? previous.changes : [])];
  const older = changes[LIVE_ROWS_MAX]?.revision ?? (joins ? previous.older : view.older);
  return { revisions: view.revisions, changes: changes.slice(0, LIVE_ROWS_MAX), older };
}

function Revision({ changes, onUndo }) {
  const more = number(changes.created) + number(changes.updated) + number(changes.deleted) - changes.keys.length;
  const kinds = Object.entries(KINDS).filter(([kind]) => changes[kind]);
  return html`
    <li>
      <div class="when"><b>${changes.revision}</b><small>${moment(changes.second)}</small></div>
      <div class="what">
        ${kinds.map(([kind, tone]) => html`<span class="badge ${tone}">${kind} ${plural(changes[kind], "key")}</span>`)}
      </div>
      <div class="which">
        ${changes.keys.map(
          (key) => html`
            <div><${KeyLink} name=${fromWire(key.key)} /> <small>${key.kind === "DELETED" ? "" : size(key.value_bytes)}</small></div>`,
        )}
        ${more > 0 && html`<small>and ${count(more)} more</small>`}
      </div>
      ${onUndo && html`<button type="button" aria-label="Undo revision ${changes.revision}" onClick=${onUndo}>Undo</button>`}
    </li>`;
}

function List({ prefix, writable }) {
  const live = useLoad((signal, previous) => poll(prefix, signal, previous), [], 1000);
  const [paused, setPaused] = useState(null);
  const [undoing, setUndoing] = useState(null);
  const action = useAction();
  const content = (latest) => {
    const view = paused ?? latest;
    const loadOlder = async () => {
      const older = await call("changes", { prefix: toWire(prefix), last_revision: view.older });
      setPaused({ ...view, changes: [...view.changes, ...(older.changes ?? [])], older: older.older });
    };
    const state = html`
      <span class="health ${paused ? "" : "good"}"><span class="dot" />${paused ? "Paused" : "Live"}</span>
      <button type="button" onClick=${() => setPaused(paused ? null : view)}>${paused ? "Resume" : "Pause"}</button>`;
    const compacted = number(view.revisions.oldest) > 1;
    return html`
      <${Card} title="Newest first" aside=${state}>
        <ol class="revisions">
          ${view.changes.map(
            (changes) => html`
              <${Revision} key=${changes.revision} changes=${changes} onUndo=${writable && (() => setUndoing(changes.revision))} />`,
          )}
        </ol>
        ${view.changes.length === 0 && html`<${Empty} title="No recent changes">New ones appear here as they happen.<//>`}
        <footer>
          <${Failure} error=${action.error} />
          ${view.older && html`<button type="button" disabled=${action.busy} onClick=${() => action.run(loadOlder)}>Show older changes</button>`}
          ${!view.older && (compacted ? `The history up to revision ${view.revisions.oldest} is compacted.` : "The history begins here.")}
        </footer>
      <//>`;
  };
  return html`
    <${Loaded} result=${live}>${content}<//>
    ${undoing && html`<${UndoDialog} revision=${undoing} prefix=${toText(prefix)} onClose=${() => setUndoing(null)} />`}`;
}

export function Changes({ params: { prefix = "" }, writable }) {
  return html`
    <${Page}
      title="Changes"
      about="What happened in each revision. Only the audit log knows who did it."
      tools=${html`<${Filter} label="Only this prefix" value=${prefix} onApply=${(next) => go("changes", { prefix: next })} />`}
      command="lattice history --prefix ${argument(prefix)}"
    >
      <${List} key=${prefix} prefix=${prefix} writable=${writable && toText(prefix) !== null} />
    <//>`;
}

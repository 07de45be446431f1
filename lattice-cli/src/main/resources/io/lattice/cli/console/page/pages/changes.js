import { call } from "/api.js";
import { argument, fromWire, needsHex, toHex, toText, toWire } from "/bytes.js";
import { count, moment, number, plural, revisionAt, size } from "/format.js";
import { useAction, useLoad, useMoment } from "/hooks.js";
import { UndoDialog } from "/pages/undo.js";
import { Card, Choice, Filter, KeyLink, Page } from "/parts/frame.js";
import { Empty, Failure, Loaded, Notice, PossiblyStale } from "/parts/states.js";
import { go, link } from "/route.js";
import { html, useState } from "/preact.js";

const LIVE_ROWS_MAX = 200;
const KINDS = { created: "good", updated: "accent", deleted: "bad" };

// Kubernetes renews these keys every few seconds.
const HEARTBEATS = ["/registry/leases/", "/registry/masterleases/", "/registry/peerserverleases/"];

const isHeartbeat = ({ key }) => HEARTBEATS.some((prefix) => fromWire(key).startsWith(prefix));

/** Puts the revisions since the previous poll on top. If there are too many of them, the list begins again. */
async function poll(query, signal, previous) {
  const first = previous ? number(previous.revisions.read) + 1 : 0;
  const view = await call("changes", { ...query, first_revision: first }, { signal });
  if (number(view.revisions.read) < first - 1) {
    // Without a majority, a node may be behind the one that responded before.
    return poll(query, signal);
  }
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

function List({ query, prefix, writable, onHideHeartbeats }) {
  const follows = !query.last_revision;
  const live = useLoad((signal, previous) => poll(query, signal, previous), [], follows ? 1000 : 0);
  const [paused, setPaused] = useState(null);
  const [undoing, setUndoing] = useState(null);
  const action = useAction();
  const content = (latest) => {
    const view = paused ?? latest;
    const loadOlder = async () => {
      const older = await call("changes", { ...query, last_revision: view.older });
      setPaused({ ...view, changes: [...view.changes, ...(older.changes ?? [])], older: older.older });
    };
    const state = html`
      <span class="health ${paused ? "" : "good"}"><span class="dot" />${paused ? "Paused" : "Live"}</span>
      <button type="button" onClick=${() => setPaused(paused ? null : view)}>${paused ? "Resume" : "Pause"}</button>`;
    const noisy = view.changes.some(({ keys }) => keys.some(isHeartbeat));
    const aside = html`
      ${noisy && html`<button type="button" onClick=${onHideHeartbeats}>Hide Kubernetes' heartbeats</button>`}
      ${follows && !latest.revisions.possibly_stale && state}`;
    const compacted = number(view.revisions.oldest) > 1;
    return html`
      <${PossiblyStale} revisions=${latest.revisions} />
      <${Card} title="Newest first" aside=${aside}>
        <ol class="revisions">
          ${view.changes.map(
            (changes) => html`
              <${Revision} key=${changes.revision} changes=${changes} onUndo=${writable && !latest.revisions.possibly_stale && (() => setUndoing(changes.revision))} />`,
          )}
        </ol>
        ${view.changes.length === 0 && html`<${Empty} title=${query.filter ? "No recent changes match" : "No recent changes"}>${follows && "New ones appear here as they happen."}<//>`}
        <footer>
          <${Failure} error=${action.error} />
          ${view.older && html`<button type="button" disabled=${action.busy} onClick=${() => action.run(loadOlder)}>Show older changes</button>`}
          ${!view.older && (compacted ? `The history up to revision ${view.revisions.oldest} is compacted.` : "The history begins here.")}
        </footer>
      <//>`;
  };
  return html`
    <${Loaded} result=${live}>${content}<//>
    ${undoing && html`<${UndoDialog} revision=${undoing} filtered=${Boolean(query.filter)} prefix=${toText(prefix)} onClose=${() => setUndoing(null)} />`}`;
}

function commandOf({ prefix, only, excluded, at }) {
  const hex = [prefix, ...excluded].some(needsHex);
  const word = hex ? (bytes) => toHex(bytes) || "''" : argument;
  const options = [
    hex && "--hex",
    only && `--only ${only}`,
    ...excluded.map((one) => `--exclude ${word(one)}`),
    at && `--revision ${at}`,
  ];
  return ["lattice history --prefix", word(prefix), ...options.filter(Boolean)].join(" ");
}

export function Changes({ params, writable }) {
  const { prefix = "", exclude = "" } = params;
  const only = Object.hasOwn(KINDS, params.only) ? params.only : "";
  const at = /^\d+$/.test(params.at) ? params.at : "";
  const excluded = exclude.split(" ").filter(Boolean);
  const change = (changed) => go("changes", { ...params, ...changed });
  const jump = useMoment(change);
  const query = { prefix: toWire(prefix), last_revision: at || 0 };
  if (only || excluded.length > 0) {
    query.filter = { kind: only.toUpperCase() || undefined, excluded_prefixes: excluded.map(toWire) };
  }
  const kinds = [["", "All changes"], ...Object.keys(KINDS).map((kind) => [kind, `Only ${kind} keys`])];
  const tools = html`
    <${Choice} label="Kind of change" options=${kinds} value=${only} onApply=${(next) => change({ only: next })} />
    <${Filter} label="Only this prefix" value=${prefix} onApply=${(next) => change({ prefix: next })} />
    <${Filter} label="Without these prefixes" value=${exclude} onApply=${(next) => change({ exclude: next })} />
    <${Filter} label="Go to revision or time" value=${at} onApply=${jump.travel} />`;
  const hideHeartbeats = () => change({ exclude: [...new Set([...excluded, ...HEARTBEATS])].join(" ") });
  return html`
    <${Page}
      title="Changes"
      about="What happened in each revision. Only the audit log knows who did it."
      tools=${tools}
      command=${commandOf({ prefix, only, excluded, at })}
    >
      <${Failure} error=${jump.error} />
      ${at && html`<${Notice} tone="accent">You see the changes up to ${revisionAt(at, params.time)}. <a href=${link("changes", { ...params, at: "", time: "" })}>Back to now</a><//>`}
      <${List} key=${JSON.stringify(query)} query=${query} prefix=${prefix} writable=${writable && toText(prefix) !== null} onHideHeartbeats=${hideHeartbeats} />
    <//>`;
}

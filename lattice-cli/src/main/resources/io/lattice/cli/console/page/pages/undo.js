import { call } from "/api.js";
import { count, number, plural, sentence } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { Dialog } from "/parts/frame.js";
import { Failure, Loaded, Loading, Notice } from "/parts/states.js";
import { html, useState } from "/preact.js";

function Part({ part }) {
  const examples = part.examples ?? [];
  const more = number(part.keys) - examples.length;
  return html`
    <div class="part">
      <b>${plural(part.keys, "key")}: ${part.description}</b>
      ${examples.map((key) => html`<code>${key}</code>`)}
      ${examples.length > 0 && more > 0 && html`<small>and ${count(more)} more</small>`}
    </div>`;
}

function Result({ result }) {
  const missed = result.missed ? ` ${plural(result.missed, "key")} could not go back.` : "";
  return html`<${Notice} tone=${missed ? "warn" : "good"}>The undo has written ${plural(result.written, "key")}.${missed}<//>`;
}

/** Shows the plan to reverse a revision, and writes it if the user agrees. */
export function UndoDialog({ revision, prefix, onClose }) {
  const [leased, setLeased] = useState(false);
  const query = { revision, prefix, include_leased: leased };
  const plan = useLoad((signal) => call("plan-undo", query, { signal }), [query]);
  const action = useAction();
  const [result, setResult] = useState(null);
  const content = (data) => html`
    <p>This is the ${data.title}. It writes new revisions, so watchers see the keys return.</p>
    ${data.parts?.map((part) => html`<${Part} part=${part} />`)}
    <p>
      <button type="button" disabled=${action.busy} onClick=${() => setLeased(!leased)}>
        ${leased ? "Leave out leased keys" : "Include leased keys"}
      </button>
    </p>
    ${leased && html`<${Notice} tone="warn">Writing keys with a living lease can break locks and elections.<//>`}
    ${data.warning && html`<${Notice} tone="warn">${sentence(data.warning)}<//>`}`;
  return html`
    <${Dialog}
      title="Undo revision ${revision}"
      confirm=${!result && plan.data?.writes && `Write ${plural(plan.data.writes, "key")}`}
      busy=${action.busy}
      onConfirm=${() => action.run(async () => setResult(await call("undo", { id: plan.data.id })))}
      onClose=${onClose}
    >
      ${result ? html`<${Result} result=${result} />` : html`<${Loaded} result=${plan}>${content}<//>`}
      ${action.busy && html`<${Loading}>Writing…<//>`}
      <${Failure} error=${action.error} />
    <//>`;
}

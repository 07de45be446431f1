import { call } from "/api.js";
import { capitalized, count, number, plural, sentence } from "/format.js";
import { useAction, useLoad } from "/hooks.js";
import { Dialog } from "/parts/dialog.js";
import { Failure, Loaded, Loading, Notice } from "/parts/states.js";
import { html, useState } from "/preact.js";

const EFFECTS = [
  ["deletes", "delete", "deleted"],
  ["restores", "restore", "restored"],
  ["reverts", "revert", "reverted"],
];

/** Names what a plan does, such as "delete 2 keys and restore 1 key". */
function effectOf(plan, past) {
  const parts = EFFECTS.filter(([field]) => plan[field]).map(
    ([field, verb, done]) => `${past ? done : verb} ${plural(plan[field], "key")}`,
  );
  return new Intl.ListFormat("en-GB").format(parts);
}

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

function Result({ plan, result }) {
  const missed = result.missed ? ` ${plural(result.missed, "key")} could not be reverted.` : "";
  const done = result.written === plan.writes ? effectOf(plan, true) : `changed ${plural(result.written, "key")}`;
  return html`
    <${Notice} tone=${missed ? "warn" : "good"}>The undo has ${done}.${missed}<//>
    ${result.missed_parts?.map((part) => html`<${Part} part=${part} />`)}`;
}

/** Shows the plan to reverse a revision, and writes it if the user agrees. */
export function UndoDialog({ revision, prefix, filtered, onClose }) {
  const [leased, setLeased] = useState(false);
  const query = { revision, prefix, include_leased: leased };
  const plan = useLoad((signal) => call("plan-undo", query, { signal }), [query]);
  const action = useAction();
  const [result, setResult] = useState(null);
  const content = (data) => html`
    <p>This is the ${data.title}. ${data.writes ? html`It will <b>${effectOf(data)}</b>. Watchers see that as new changes.` : "It would change nothing."}</p>
    ${filtered && html`<${Notice} tone="warn">The undo ignores the chosen kind of change and the excluded prefixes.<//>`}
    ${data.parts?.map((part) => html`<${Part} part=${part} />`)}
    <p>
      <button type="button" disabled=${action.busy} onClick=${() => setLeased(!leased)}>
        ${leased ? "Leave out leased keys" : "Include leased keys"}
      </button>
    </p>
    ${leased && html`<${Notice} tone="warn">Writing keys with an active lease can break locks and elections.<//>`}
    ${data.warning && html`<${Notice} tone="warn">${sentence(data.warning)}<//>`}
    <${Failure} error=${data.refusal && { message: data.refusal }} retry=${plan.reload} />`;
  return html`
    <${Dialog}
      title="Undo revision ${revision}"
      confirm=${!result && plan.data?.writes && !plan.data.refusal && capitalized(effectOf(plan.data))}
      danger=${Boolean(plan.data?.deletes)}
      writing=${action.busy}
      onConfirm=${() => action.run(async () => setResult(await call("undo", { id: plan.data.id })))}
      onClose=${onClose}
    >
      ${result ? html`<${Result} plan=${plan.data} result=${result} />` : html`<${Loaded} result=${plan}>${content}<//>`}
      ${action.busy && html`<${Loading}>Writing…<//>`}
      <${Failure} error=${action.error} />
    <//>`;
}

// What a view shows while it has no data: loading, empty and failed.

import { duration, sentence } from "/format.js";
import { Icon } from "/parts/icon.js";
import { html } from "/preact.js";

export function Loading({ children = "Loading…" }) {
  return html`<p class="state" role="status"><span class="spinner" />${children}</p>`;
}

export function Empty({ title, children }) {
  return html`<div class="state empty"><strong>${title}</strong><span>${children}</span></div>`;
}

export function Notice({ tone = "", children }) {
  return html`
    <div class="notice ${tone}" role=${tone === "bad" ? "alert" : "status"}>
      <${Icon} name=${tone === "good" ? "good" : "alert"} /><div>${children}</div>
    </div>`;
}

/** Shows the commands in a message as code, and the pages of the manual as links. */
export const marked = (text = "") =>
  text.split(/(`[^`]+`|docs\/[a-z0-9_-]+\.md)/).map((part, index) => {
    if (index % 2 === 0) {
      return part;
    }
    return part.startsWith("`")
      ? html`<code>${part.slice(1, -1)}</code>`
      : html`<a href="/${part}" target="_blank" rel="noopener">${part}</a>`;
  });

const EXPLAINED = [
  [
    /permission denied/,
    "Permission denied. To browse keys, the user needs a permission for the whole prefix. " +
      "The other pages need the role root.",
  ],
  [
    /revision has been compacted/,
    "That revision has been compacted. If you chose it, go back to now. Otherwise, reload.",
  ],
  [/future revision/, "That revision does not exist yet."],
];

export function Failure({ error, retry, children }) {
  if (!error) {
    return null;
  }
  const text = EXPLAINED.find(([pattern]) => pattern.test(error.message))?.[1] ?? sentence(error.message);
  return html`
    <${Notice} tone="bad">
      ${marked(text)} ${children} ${retry && html`<button type="button" class="link" onClick=${retry}>Try again</button>`}
    <//>`;
}

/** Shows a result of useLoad through `children`, which is a function. Data that is out of date is greyed. */
export function Loaded({ result, loading, children }) {
  const { data, error, at, reload } = result;
  if (!data) {
    return error ? html`<${Failure} error=${error} retry=${reload} />` : (loading ?? html`<${Loading} />`);
  }
  return html`
    <${Failure} error=${error} retry=${reload}>What you see is ${duration((Date.now() - at) / 1000)} old.<//>
    <div class="stack ${error ? "stale" : ""}">${children(data)}</div>`;
}

/** Warns if some ScanRevisions come from a node without a majority. */
export function PossiblyStale({ revisions, brief }) {
  const reason = `No majority has confirmed this data. The node's own data ends at revision ${revisions?.latest}.`;
  return (
    revisions?.possibly_stale &&
    html`<${Notice} tone="warn"><b title=${reason}>Possibly stale.</b> ${!brief && reason}<//>`
  );
}

/** Names the nodes whose figures a view lacks. */
export function Missing({ nodes }) {
  return nodes && html`<${Notice} tone="warn">These nodes are not included: ${nodes.join("; ")}.<//>`;
}

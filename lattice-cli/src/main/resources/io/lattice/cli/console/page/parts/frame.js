// The parts that all pages are made of.

import { fromText, shown, toText } from "/bytes.js";
import { Session } from "/parts/dialog.js";
import { link } from "/route.js";
import { html, useContext, useEffect, useState } from "/preact.js";

/** Shows a command for the console's tenant, or nothing if the command cannot name that tenant. */
function Command({ command }) {
  const { tenant, tenant_given } = useContext(Session);
  const text = tenant_given ? command.replace(/^lattice (du|history|status|top)\b/, `$& --tenant ${tenant}`) : command;
  const [copied, setCopied] = useState("");
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text));
  if (tenant_given && command.startsWith("etcdctl")) {
    return null;
  }
  return html`
    <footer class="command">
      <span>In a terminal</span><code>${inOrder(text)}</code>
      <button type="button" class="link" onClick=${copy}>${copied === text ? "Copied" : "Copy"}</button>
    </footer>`;
}

/** A page with its heading, its tools, and the command that shows the same. */
export function Page({ title, about, tools, command, children }) {
  return html`
    <div class="heading">
      <div><h1>${title}</h1><p>${about}</p></div>
      <div class="tools">${tools}</div>
    </div>
    <div class="stack">${children}</div>
    ${command && html`<${Command} command=${command} />`}`;
}

export function Card({ title, aside, children }) {
  return html`
    <section class="card">
      ${title && html`<header><h2>${title}</h2><span class="aside">${aside}</span></header>`} ${children}
    </section>`;
}

/** Shows pairs of a label and a figure. */
export function Figures({ items }) {
  return html`<dl class="figures">${items.map(([label, value]) => html`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>`;
}

/** A column has a `title` and a function `cell`. It may be `sorted`, and have the `kind` "number" or "wide". */
export function Table({ label, columns, rows }) {
  return html`
    <div class="scroll" tabindex="0" role="region" aria-label=${label}>
      <table>
        <thead><tr>${columns.map(({ title, kind, sorted }) => html`<th scope="col" aria-sort=${sorted ? "descending" : null} class=${kind}>${title}</th>`)}</tr></thead>
        <tbody>
          ${rows.map((row) => html`<tr>${columns.map(({ cell, kind }) => html`<td class=${kind}>${cell(row)}</td>`)}</tr>`)}
        </tbody>
      </table>
    </div>`;
}

/** A bar that is filled to a share between 0 and 1. */
export function Bar({ share, tone = "" }) {
  return html`<span class="bar ${tone}"><span style=${{ width: `${Math.min(100, 100 * (share || 0))}%` }} /></span>`;
}

/** Shows a key's parts in their order, also if their script runs from right to left. */
export const inOrder = (text) =>
  text.split(/([!-/:-@[-`{-~]+)/).map((part) => (/[^ -~]/.test(part) ? html`<bdi>${part}</bdi>` : part));

export function KeyLink({ name, at }) {
  return html`<a class="key" href=${link("keys", { key: name, at })}>${inOrder(shown(name))}</a>`;
}

/** A text field that applies its bytes on Enter. */
export function Filter({ label, value = "", onApply }) {
  const given = toText(value) ?? shown(value);
  const [text, setText] = useState(given);
  useEffect(() => setText(given), [given]);
  const submit = (event) => {
    event.preventDefault();
    onApply(fromText(text));
  };
  const input = (event) => {
    setText(event.target.value);
    if (event.target.value === "") {
      onApply("");
    }
  };
  return html`
    <form onSubmit=${submit}>
      <input type="search" aria-label=${label} placeholder=${label} value=${text} onInput=${input} spellcheck=${false} />
    </form>`;
}

/** A menu. Each option is a pair of a value and its text. */
export function Choice({ label, options, value = "", onApply }) {
  return html`
    <select aria-label=${label} title=${label} value=${value} onChange=${(event) => onApply(event.target.value)}>
      ${options.map(([option, text]) => html`<option value=${option}>${text}</option>`)}
    </select>`;
}

/** Chooses the character that ends a folder. */
export function Separator({ value, onApply }) {
  const options = [...new Set([..."/:._|", value])].map((mark) => [mark, `Split at ${shown(mark)}`]);
  return html`<${Choice} label="Separator" options=${options} value=${value} onApply=${onApply} />`;
}

// Values only ever become text nodes. The server has escaped their control characters.

import { html } from "/preact.js";

const COLOURED_CHARS_MAX = 50000;
const DIFF_LINES_MAX = 500;
const FIELD = { JSON: /^(\s*"(?:[^"\\]|\\.)*")(:.*)$/, KUBERNETES: /^(\s*[^\s:]+)(:(?: .*)?)$/ };

function coloured({ text, format }) {
  if (!FIELD[format] || text.length > COLOURED_CHARS_MAX) {
    return text;
  }
  return text.split("\n").map((line) => {
    const [, name, rest = line] = FIELD[format].exec(line) ?? [];
    return html`<span class="field">${name}</span>${`${rest}\n`}`;
  });
}

/** Shows a VersionView. */
export function Value({ view }) {
  return html`
    <pre class="value" tabindex="0">${view.text ? coloured(view) : html`<small>The value is empty.</small>`}</pre>
    ${view.cut && html`<footer>This is only the beginning. Download the value to see all of it.</footer>`}`;
}

export function Diff({ lines }) {
  const tones = { "+": "added", "-": "removed", "@": "place" };
  return html`
    <pre class="value diff" tabindex="0">
      ${lines.slice(0, DIFF_LINES_MAX).map((line) => html`<span class=${tones[line[0]]}>${line}</span>`)}
      ${lines.length > DIFF_LINES_MAX && html`<span class="place">and ${lines.length - DIFF_LINES_MAX} more lines</span>`}
    </pre>`;
}

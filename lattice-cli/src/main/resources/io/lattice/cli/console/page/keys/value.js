// Values only ever become text nodes. The server has escaped their control characters.

import { html, useMemo } from "/preact.js";

const COLOURED_CHARS_MAX = 50000;
const DIFF_LINES_MAX = 500;
const CONTEXT_CHARS = 120;
const FIELD = { JSON: /^(\s*"(?:[^"\\]|\\.)*")(:.*)$/, KUBERNETES: /^(\s*(?:- )?[^\s#]\S*)(:(?: .*)?)$/ };

function coloured({ text, format }) {
  if (!FIELD[format] || text.length > COLOURED_CHARS_MAX) {
    return text;
  }
  return text
    .trimEnd()
    .split("\n")
    .map((line) => {
      const [, name, rest = line] = FIELD[format].exec(line) ?? [];
      return html`<span class="field">${name}</span>${`${rest}\n`}`;
    });
}

/** Shows a VersionView. */
export function Value({ view }) {
  return html`
    <pre class="value" tabindex="0">${view.text ? coloured(view) : html`<small>The value is empty.</small>`}</pre>
    ${view.cut && html`<footer>The value is truncated. Download it to see all of it.</footer>`}`;
}

/** Finds for each removed line the line that replaces it, and the reverse. */
function counterparts(lines) {
  const others = [];
  let removed = [];
  lines.forEach((line, at) => {
    if (line[0] === "-") {
      removed.push(at);
    } else if (line[0] === "+" && removed.length > 0) {
      const old = removed.shift();
      others[old] = line;
      others[at] = lines[old];
    } else {
      removed = [];
    }
  });
  return others;
}

const beginning = (chars, most) => chars.slice(0, most).join("") + (chars.length > most ? "…" : "");

/** Marks where a line differs from its counterpart, and shortens what both have in common. */
function marked(line, other) {
  const own = Array.from(line.slice(1));
  if (other === undefined) {
    return line[0] + beginning(own, line[0] === " " ? 2 * CONTEXT_CHARS : COLOURED_CHARS_MAX);
  }
  const theirs = Array.from(other.slice(1));
  const shorter = Math.min(own.length, theirs.length);
  let start = 0;
  while (start < shorter && own[start] === theirs[start]) {
    start++;
  }
  let tail = 0;
  while (start + tail < shorter && own.at(-1 - tail) === theirs.at(-1 - tail)) {
    tail++;
  }
  const end = own.length - tail;
  const before = (start > CONTEXT_CHARS ? "…" : "") + own.slice(Math.max(0, start - CONTEXT_CHARS), start).join("");
  return html`${line[0]}${before}<mark>${beginning(own.slice(start, end), COLOURED_CHARS_MAX)}</mark>${beginning(own.slice(end), CONTEXT_CHARS)}`;
}

export function Diff({ lines }) {
  const tones = { "+": "added", "-": "removed", "@": "place" };
  const rows = useMemo(() => {
    const others = counterparts(lines);
    return lines
      .slice(0, DIFF_LINES_MAX)
      .map((line, at) => html`<span class=${tones[line[0]]}>${marked(line, others[at])}</span>`);
  }, [lines]);
  return html`
    <pre class="value diff" tabindex="0">
      ${rows}
      ${lines.length > DIFF_LINES_MAX && html`<span class="place">and ${lines.length - DIFF_LINES_MAX} more lines</span>`}
    </pre>`;
}

// Converts between a stored text and the text in the editor. JSON is never parsed and printed again, because that would
// round its numbers and reorder its names. Only the white space between its tokens changes.

const BOM = "\ufeff";
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
const DEPTH_MAX = 32;

export const looksLikeJson = (text) => /^\s*[{[]/.test(text);

/** Returns why a text is not JSON, or an empty string. */
export function jsonError(text) {
  try {
    JSON.parse(text);
    return "";
  } catch (error) {
    return error.message;
  }
}

/** Returns the tokens of some JSON, and the white space before each of them and at the end. */
const split = (json) => ({ tokens: json.match(TOKEN), gaps: json.split(TOKEN) });

function indented(tokens) {
  let depth = 0;
  const parts = tokens.map((token, at) => {
    const previous = tokens[at - 1];
    const opened = previous === "{" || previous === "[";
    const closes = token === "}" || token === "]";
    depth += Number(opened) - Number(closes);
    if (opened !== closes || previous === ",") {
      return `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}${token}`;
    }
    return previous === ":" ? ` ${token}` : token;
  });
  return parts.join("");
}

/** Joins tokens with the spacing of the original. If their number differs, that holds before and after the change. */
function joined(tokens, original) {
  const added = tokens.length - original.tokens.length;
  const first = tokens.findIndex((token, at) => token !== original.tokens[at]);
  const last = tokens.findLastIndex((token, at) => token !== original.tokens[at - added]);
  const usual = new Map([",", ":"].map((mark) => [mark, original.gaps[original.tokens.indexOf(mark) + 1]]));
  const gap = (at) => {
    if (added === 0 || at < first) {
      return original.gaps[at];
    }
    const kept = at > last + 1 || (at > last && "]},:".includes(tokens[at]));
    return kept ? original.gaps[at - added] : (usual.get(tokens[at - 1]) ?? "");
  };
  return tokens.map((token, at) => gap(at) + token).join("") + original.gaps.at(-1);
}

/** Returns the `text` to edit, `notes` on what is kept, and the function `stored`, which converts an edited text back. */
export function draftOf(value) {
  const bom = value.startsWith(BOM) ? BOM : "";
  const newline = value.includes("\r\n") ? "\r\n" : "\n";
  const plain = value.slice(bom.length).replaceAll(newline, "\n");
  const json = looksLikeJson(plain) && !jsonError(plain);
  const line = json && !plain.trimEnd().includes("\n") && split(plain);
  return {
    json,
    text: line ? indented(line.tokens) : plain,
    notes: [
      line && "It is indented here, and saved as one line.",
      newline === "\r\n" && "Its lines are saved with CRLF.",
      bom && "Its byte order mark is kept.",
    ].filter(Boolean),
    stored: (text) =>
      bom + (line && !jsonError(text) ? joined(text.match(TOKEN), line) : text).replaceAll("\n", newline),
  };
}

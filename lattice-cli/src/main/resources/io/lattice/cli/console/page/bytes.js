// Keys need not be UTF-8. The page holds a key as a string with one character for each byte.

const HIDDEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
/** Matches unusual spaces, and those beside an end, a slash or another space. */
const HIDDEN_SPACE = /[^\P{Zs} ]|(?<=^|[/ ]) | (?=$|[/ ])/gu;

export const fromWire = (base64) => atob(base64 ?? "");

export const toWire = (bytes) => btoa(bytes);

export const toArray = (bytes) => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

export const fromText = (text) => Array.from(new TextEncoder().encode(text), (b) => String.fromCharCode(b)).join("");

const hex = (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0");

const escaped = (bytes) => Array.from(bytes, (byte) => `\\x${hex(byte)}`).join("");

/** Returns the text of some bytes, or null if they are not UTF-8. */
export function toText(bytes) {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(toArray(bytes));
  return fromText(text) === bytes ? text : null;
}

/** Escapes the characters with which a name could pose as another. */
export const visible = (text) => text.replace(HIDDEN, (c) => `\\u{${c.codePointAt(0).toString(16)}}`);

function plainText(bytes) {
  const text = toText(bytes);
  return text !== null && visible(text) === text ? text : null;
}

/** Returns a key as text. Bytes that could not be seen or read appear as `\xNN`. A very long key is cut. */
export function shown(bytes) {
  const doubled = bytes.replaceAll("\\", "\\\\");
  const readable = toText(doubled)?.replace(HIDDEN, (character) => escaped(fromText(character)));
  const text = (readable ?? doubled.replace(/[^ -~]/g, escaped)).replace(HIDDEN_SPACE, (space) =>
    escaped(fromText(space)),
  );
  return text.length > 1000 ? `${text.slice(0, 1000)}…` : text;
}

export const toHex = (bytes) => Array.from(bytes, hex).join("");

/** Returns whether a command has to be given a key in hexadecimal. */
export const needsHex = (bytes) => plainText(bytes) === null || /^[-@]/.test(bytes);

/** Returns a key as the argument of a command. */
export function argument(bytes) {
  if (needsHex(bytes)) {
    return `--hex ${toHex(bytes)}`;
  }
  const text = toText(bytes);
  return /^[\w/.:=+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

export const toUrl = (bytes) => bytes.replace(/[^\w/.:~-]/g, (byte) => `%${hex(byte)}`);

export const fromUrl = (text) =>
  text.replace(/%([0-9a-f]{2})|[^ -~]+/gi, (all, digits) =>
    digits ? String.fromCharCode(Number.parseInt(digits, 16)) : fromText(all),
  );

/** Returns the option of `lattice du` for a separator. */
export const separatorOption = (separator) => (separator === "/" ? "" : ` --separator ${argument(separator)}`);

/** Returns the folders that hold a key, outermost first. */
export function foldersOf(key, separator) {
  const folders = [];
  for (let at = key.indexOf(separator, 1); at >= 0 && folders.length < 32; at = key.indexOf(separator, at + 1)) {
    folders.push(key.slice(0, at + 1));
  }
  return folders;
}

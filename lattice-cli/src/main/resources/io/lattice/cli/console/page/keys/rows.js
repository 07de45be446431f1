// The list that the tree and the search results share. It is one stop for the Tab key, and the arrow keys move in it.

import { inOrder } from "/parts/frame.js";
import { fromWire, shown } from "/bytes.js";
import { keyCount, size } from "/format.js";
import { Icon } from "/parts/icon.js";
import { html, useState } from "/preact.js";

/** Turns a TreeEntry into a row. */
export function rowOf(entry, parent, level) {
  const name = fromWire(entry.key);
  return {
    id: `${entry.folder ? "folder" : "key"} ${name}`,
    name,
    level,
    folder: Boolean(entry.folder),
    label: name === parent ? "(the key with the folder's name)" : shown(name.slice(parent.length)),
    note: entry.folder ? keyCount(entry.folder) : size(entry.value_bytes),
  };
}

function targetOf(event, rows, index) {
  const row = rows[index];
  switch (event.key) {
    case "ArrowDown":
      return index + 1;
    case "ArrowUp":
      return index - 1;
    case "Home":
      return 0;
    case "End":
      return rows.length - 1;
    case "ArrowRight":
      return row.open ? index + 1 : index;
    case "ArrowLeft":
      return rows.findLastIndex((other, at) => at < index && other.level < row.level);
    default:
      return null;
  }
}

/** A row with an `action`, such as loading more rows, runs it instead of being selected. */
export function Rows({ label, rows, wrap, selected, onSelect, onToggle }) {
  const [focused, setFocused] = useState(null);
  const stop = rows.find(({ id }) => id === focused) ?? rows.find(({ name }) => name === selected) ?? rows[0];
  const activate = (row, element) => {
    if (!row.name) {
      // This row is about to be replaced.
      element.previousElementSibling?.focus();
      row.action?.();
      return;
    }
    if (row.folder) {
      onToggle(row);
    }
    onSelect(row);
  };
  const press = (event, index) => {
    const row = rows[index];
    const target = targetOf(event, rows, index);
    if (event.key === "Enter" || event.key === " ") {
      activate(row, event.currentTarget);
    } else if (row.folder && event.key === (row.open ? "ArrowLeft" : "ArrowRight")) {
      onToggle(row);
    } else if (target === null) {
      return;
    } else {
      event.currentTarget.parentElement.children[target]?.focus();
    }
    event.preventDefault();
  };
  return html`
    <div class="rows ${wrap ? "wrap" : ""}" role="tree" aria-label=${label}>
      ${rows.map(
        (row, index) => html`
          <div
            key=${row.id}
            role="treeitem"
            class=${row.name ? "" : `aside ${row.tone ?? ""}`}
            aria-level=${row.level}
            aria-expanded=${row.folder ? String(Boolean(row.open)) : null}
            aria-selected=${String(Boolean(row.name) && row.name === selected)}
            tabindex=${row === stop ? 0 : -1}
            title=${row.label}
            style=${{ paddingLeft: 14 * row.level - 8 }}
            onFocus=${() => setFocused(row.id)}
            onClick=${(event) => activate(row, event.currentTarget)}
            onKeyDown=${(event) => press(event, index)}
          >
            <span class="twist">${row.folder && html`<${Icon} name="open" />`}</span>
            <span class="name">${inOrder(row.label)}</span>
            <small>${row.note}</small>
          </div>`,
      )}
    </div>`;
}

import { useWidth } from "/hooks.js";
import { html, useRef } from "/preact.js";

const HEIGHT = 320;

const sum = (items) => items.reduce((total, item) => total + item.weight, 0);

/** Divides a box among items, largest first: into two parts of similar weight, across its longer side. */
function divide(items, box) {
  if (items.length <= 1) {
    return items.map((item) => ({ ...item, ...box }));
  }
  const total = sum(items);
  let cut = 1;
  while (cut < items.length - 1 && sum(items.slice(0, cut)) + items[cut].weight / 2 < total / 2) {
    cut++;
  }
  const share = sum(items.slice(0, cut)) / total;
  const [start, extent] = box.width >= box.height ? ["left", "width"] : ["top", "height"];
  const first = box[extent] * share;
  return [
    ...divide(items.slice(0, cut), { ...box, [extent]: first }),
    ...divide(items.slice(cut), { ...box, [start]: box[start] + first, [extent]: box[extent] - first }),
  ];
}

/** An item has a `weight`, a `label`, a `note`, the `share` that is hatched, and may have an `href` and a `short` label. */
export function Treemap({ items }) {
  const host = useRef();
  const tiles = divide(items, { left: 0, top: 0, width: useWidth(host), height: HEIGHT });
  return html`
    <div class="treemap" ref=${host} style=${{ height: HEIGHT }}>
      ${tiles.map(
        ({ left, top, width, height, label, short = label, note, share, href }, index) => html`
          <a class="tile hue${index % 6}" href=${href} title="${label}: ${note}" style=${{ left, top, width, height }}>
            <span class="hatched" style=${{ height: `${100 * share}%` }} />
            ${width > 64 && height > 46 && html`<b>${width > 8 * label.length + 20 ? label : short}</b><small>${note}</small>`}
          </a>`,
      )}
    </div>`;
}

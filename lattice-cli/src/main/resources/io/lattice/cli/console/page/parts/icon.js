import { html } from "/preact.js";

const PATHS = {
  overview: "M3 14a7.5 7.5 0 1 1 14 0M10 12l3-4.5",
  key: "M9 11l7-7M14 6l2 2M6.5 10.5a3 3 0 1 0 0 6 3 3 0 0 0 0-6",
  changes: "M3.5 10a6.5 6.5 0 1 0 2-4.7M3.5 3v3.5H7M10 6.5V10l2.5 1.5",
  space: "M3 3.5h14v13H3zM10.5 3.5v13M10.5 10.5H17",
  load: "M2.5 10.5h3l2.5-6.5 4 12 2.5-5.5h3",
  lock: "M4.5 9h11v7.5h-11zM7 9V6.5a3 3 0 0 1 6 0V9",
  eye: "M2 10c4-7 12-7 16 0-4 7-12 7-16 0M10 8a2 2 0 1 0 0 4 2 2 0 0 0 0-4",
  tenants: "M10 3l7.5 3.7L10 10.5 2.5 6.7zM2.5 10.2L10 14l7.5-3.8M2.5 13.7L10 17.5l7.5-3.8",
  light:
    "M10 7a3 3 0 1 0 0 6 3 3 0 0 0 0-6M10 2v2M10 16v2M2 10h2M16 10h2M4.3 4.3l1.5 1.5M14.2 14.2l1.5 1.5M4.3 15.7l1.5-1.5M14.2 5.8l1.5-1.5",
  dark: "M16.5 12A7 7 0 0 1 8 3.5a7 7 0 1 0 8.5 8.5",
  open: "M8 5.5l4.5 4.5L8 14.5",
  good: "M10 2.5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15M6.5 10.3l2.4 2.4 4.6-5",
  alert: "M10 3l8 13.5H2zM10 8v4M10 14.3v.1",
};

export function Icon({ name }) {
  return html`<svg class="icon" viewBox="0 0 20 20" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;
}

// Averages successive LoadViews, so that a rare call stays in sight.

import { number } from "/format.js";

/** Adds a LoadRate whose sample has the given share of the whole time. */
function add(sum, row, share) {
  for (const field of Object.keys(row).filter((name) => name.endsWith("_per_second"))) {
    sum[field] = number(sum[field]) + row[field] * share;
  }
  if (row.mean_millis) {
    const calls = Math.max(1, number(row.calls));
    sum.timed = number(sum.timed) + calls;
    sum.mean_millis = number(sum.mean_millis) + ((row.mean_millis - number(sum.mean_millis)) * calls) / sum.timed;
  }
  sum.slowest_millis = Math.max(number(sum.slowest_millis), number(row.slowest_millis));
  return sum;
}

export function average(samples) {
  const seconds = samples.reduce((sum, sample) => sum + sample.seconds, 0);
  const total = {};
  const rows = new Map();
  for (const sample of samples) {
    add(total, sample.total, sample.seconds / seconds);
    for (const row of sample.rows ?? []) {
      rows.set(row.name, add(rows.get(row.name) ?? { name: row.name }, row, sample.seconds / seconds));
    }
  }
  return { seconds, total, rows: [...rows.values()], nodes: samples.at(-1).nodes };
}

// Prints figures. Each function also takes a number as a string, and an absent field as 0.

export const number = (value) => Number(value ?? 0);

export const count = (value) => number(value).toLocaleString("en-US");

export const plural = (value, noun) => `${count(value)} ${noun}${number(value) === 1 ? "" : "s"}`;

/** Prints a KeyCount. */
export const keyCount = (counted) => `${count(counted?.keys)}${counted?.at_least ? "+" : ""}`;

export function rate(value) {
  const exact = number(value);
  if (exact > 0 && exact < 0.05) {
    return "<0.1";
  }
  return exact === 0 || exact >= 10 ? count(Math.round(exact)) : exact.toFixed(1);
}

export function size(value) {
  const bytes = number(value);
  const unit = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return unit === 0 ? `${Math.round(bytes)} B` : `${(bytes / 1000 ** unit).toFixed(1)} ${" KMGT"[unit]}B`;
}

/** Prints a limit in the unit in which it was probably given, as `lattice status` does. */
export function limit(value) {
  const bytes = number(value);
  const unit = [4, 3, 2, 1].find((power) => bytes % 1024 ** power === 0);
  return unit && bytes % 1e6 !== 0 ? `${bytes / 1024 ** unit} ${" KMGT"[unit]}iB` : size(bytes);
}

export function duration(value) {
  const seconds = Math.round(number(value));
  if (seconds < 120) {
    return `${seconds} s`;
  }
  if (seconds < 7200) {
    return `${Math.round(seconds / 60)} min`;
  }
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

/** Prints a second since 1970 in the local zone, with its date unless that is today. */
export function moment(second) {
  if (!second) {
    return "";
  }
  const date = new Date(number(second) * 1000);
  const time = date.toLocaleTimeString("en-GB");
  return date.toDateString() === new Date().toDateString() ? time : `${date.toLocaleDateString("sv")} ${time}`;
}

/** Returns the name of the browser's time zone. */
export const zone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Prints the URL parameters of useMoment. */
export const revisionAt = (at, time) => `revision ${at}${/^\d{1,11}$/.test(time) ? ` (${moment(time)})` : ""}`;

/** Prints a lease's id as `etcdctl lease list` does. */
export function leaseId(id) {
  const digits = BigInt(id).toString(16);
  return id < 0 ? `-${digits.slice(1).padStart(15, "0")}` : digits.padStart(16, "0");
}

export const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

export const sentence = (text) => `${capitalized(text)}${/[.?]$/.test(text) ? "" : "."}`;

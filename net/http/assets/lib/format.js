// Formatting of numbers, sizes and times.

const numbers = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const clocks = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const dates = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'long' });

/** @param {number} value */
export const number = (value) => numbers.format(value);
/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
/** @param {string} text unchanged if it starts with a name such as `w1` */
export const capitalize = (text) => text.replace(/^[a-z](?=[a-z-]*([ :,;]|$))/, (first) => first.toUpperCase());
/** @param {string} id */
export const shortId = (id) => id.slice(0, 8);
/** @param {string | number} time */
export const clockTime = (time) => clocks.format(new Date(time));
/** @param {string | number} time */
export const dateTime = (time) => dates.format(new Date(time));

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (seconds < 1) return `${Math.max(0, Math.round(ms))}ms`;
  if (minutes < 1) return `${seconds}s`;
  if (hours < 1) return `${minutes}m ${seconds % 60}s`;
  if (hours < 24) return `${hours}h ${minutes % 60}m`;
  return `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

/** @param {number} elapsedMs negative for a time in the future */
export function relative(elapsedMs) {
  if (Math.abs(elapsedMs) < 2000) return 'just now';
  return elapsedMs < 0 ? `in ${duration(-elapsedMs)}` : `${duration(elapsedMs).split(' ')[0]} ago`;
}

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {{user: string | null, account?: string | null, uid: number}} record */
export const owner = ({ user, account, uid }) => user ?? account ?? (uid === 0 ? 'root' : `uid ${uid}`);
/** @param {Record<string, string | number>} values */
export const pairs = (values) => Object.entries(values).map((pair) => pair.join('=')).join(', ');

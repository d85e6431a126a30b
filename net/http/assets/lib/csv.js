// Saves a table as CSV. Text is protected from spreadsheets by the same rule as in cli/format/csv.c.
import { saveBlob } from './api.js';

const MONTHS = ['january', 'february', 'march', 'april', 'may', 'june', 'july', 'august', 'september', 'october',
  'november', 'december'];
// Latin-1 signs, Unicode's punctuation and currency signs, and full-width forms are not letters.
const STARTS_WITH_LETTER = /^[A-Za-z\u00c0-\u1fff\u3000-\uefff]/;

/** @param {string} text such as `mar1` */
function looksLikeDate(text) {
  const word = /^([a-z]{3,})(?![a-z]).*\d/is.exec(text)?.[1].toLowerCase();
  return word !== undefined && MONTHS.some((month) => month.startsWith(word));
}

/** @param {string | number | Date | null} value */
function cell(value) {
  if (value instanceof Date) return value.toJSON().slice(0, 10);
  if (typeof value !== 'string') return value ?? '';
  const safe = STARTS_WITH_LETTER.test(value) && !/^(true|false)$/i.test(value) && !looksLikeDate(value);
  return `"${safe ? '' : "'"}${value.replaceAll('"', '""')}"`;
}

/** @type {(name: string, header: string[], rows: (string | number | Date | null)[][]) => void} */
export function saveCsv(name, header, rows) {
  const text = [header, ...rows.map((row) => row.map(cell))].map((row) => `${row.join()}\r\n`).join('');
  saveBlob(new Blob(['\ufeff', text], { type: 'text/csv' }), name);
}

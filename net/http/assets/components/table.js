// Tables and paging.
import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { retain } from '../lib/render.js';
import { currentRoute, hrefWith } from '../lib/router.js';
/** @import { View } from '../lib/dom.js' */

export const PAGE_SIZE = 25;

/**
 * On a phone, a `minor` column is hidden, a `wide` one gets twice the space, and a `long` one a line.
 * @template T
 * @typedef {[title: string, cell: (row: T) => View, kind?: 'minor' | 'wide' | 'long' | 'actions']} Column
 */

/**
 * With `linger`, a row that newer ones push off the page stays while it is in use.
 * @template T
 * @typedef {{label: string, columns: (Column<T> | false)[], key: (row: T) => string | number,
 *   empty?: View, linger?: boolean}} TableOptions
 */

/** @type {<T>(rows: T[], options: TableOptions<T>) => View} */
export function table(rows, { label, columns, key, empty, linger }) {
  if (rows.length === 0) return empty;
  const shown = columns.filter((column) => column !== false);
  return h('div', { key: label, class: 'table', tabindex: 0, role: 'group', 'aria-label': label },
    h('table', {},
      h('thead', {}, h('tr', {}, shown.map(([title, , kind]) => h('th', { scope: 'col' },
        h('span', { class: kind === 'actions' && 'visually-hidden' }, title))))),
      h('tbody', {}, rows.map((row) => h('tr', { key: key(row), linger },
        shown.map(([title, cell, kind]) => h('td', { class: kind, 'data-label': title },
          kind === 'actions' ? h('div', { class: 'row' }, cell(row)) : cell(row))))))));
}

/** @type {(summary: string, links: Record<string, string | false>) => View} */
function pager(summary, links) {
  const onclick = (/** @type {{target: Element}} */ { target }) =>
    target.closest('.card')?.scrollIntoView();
  return Object.values(links).some(Boolean) &&
    h('nav', { class: 'pager row', 'aria-label': 'Pages' },
      h('small', {}, summary),
      Object.entries(links).map(([title, href]) => h('a',
        { class: 'button', ...(href ? { href, onclick } : { 'aria-disabled': 'true' }) }, title)));
}

/**
 * One page of a list that was loaded completely.
 * @type {<T>(items: T[], view: (page: T[]) => View) => View}
 */
export function paged(items, view) {
  const last = Math.ceil(items.length / PAGE_SIZE);
  const page = Math.max(1, Math.min(last, parseInt(currentRoute().query.page ?? '', 10) || 1));
  const start = (page - 1) * PAGE_SIZE;
  const shown = items.slice(start, start + PAGE_SIZE);
  return [
    view(shown),
    pager(`${number(start + 1)}–${number(start + shown.length)} of ${number(items.length)}`, {
      Previous: page > 1 && hrefWith({ page: page - 1 }),
      Next: page < last && hrefWith({ page: page + 1 }),
    }),
  ];
}

/**
 * Links for a list that the server pages. Cursors only lead forward, so earlier ones are remembered.
 * @param {string | null} next
 */
export function cursorPager(next) {
  const cursor = currentRoute().query.cursor ?? '';
  const trail = retain(`cursors ${hrefWith({ cursor: null })}`, () => ['']);
  if (trail.includes(cursor)) trail.length = trail.indexOf(cursor) + 1;
  else trail.push(cursor);
  return pager('Newest first', {
    Previous: cursor !== '' && hrefWith({ cursor: trail.at(-2) }),
    Next: next !== null && hrefWith({ cursor: next }),
  });
}

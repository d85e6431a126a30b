// Locations of the form #/SECTION/ID?QUERY. Filters, tabs and cursors are all in the URL.
import { redraw } from './render.js';

/**
 * @typedef {{section: string, id: string, query: Record<string, string | undefined>}} Route
 * @typedef {Record<string, string | number | boolean | null | undefined>} Query
 */

/**
 * Append the query's non-empty values.
 * @type {(path: string, query: Query) => string}
 */
export function withQuery(path, query) {
  const pairs = Object.entries(query)
    .filter(([, value]) => value != null && value !== '' && value !== false)
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`);
  return pairs.length > 0 ? `${path}?${pairs.join('&')}` : path;
}

/** @returns {Route} */
export function currentRoute() {
  const [, section = '', id = '', search = ''] =
    /^#\/?([^/?]*)\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  const query = Object.fromEntries(new URLSearchParams(search));
  try {
    return { section, id: decodeURIComponent(id), query };
  } catch {
    return { section, id, query };
  }
}

/** @type {(section: string, id?: string, query?: Query) => string} */
export function href(section, id = '', query = {}) {
  return withQuery(`#/${section}${id && `/${encodeURIComponent(id)}`}`, query);
}

/**
 * The current location with a changed query.
 * @param {Query} changes
 */
export function hrefWith(changes) {
  const { section, id, query } = currentRoute();
  return href(section, id, { ...query, ...changes });
}

/**
 * Change a filter and return to the first page, without adding a history entry.
 * @param {Query} changes
 */
export function setFilter(changes) {
  history.replaceState(null, '', hrefWith({ ...changes, cursor: null, page: null }));
  redraw();
}

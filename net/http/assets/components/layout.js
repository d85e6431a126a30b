// The building blocks of a page.
import { h } from '../lib/dom.js';
import { capitalize, clockTime } from '../lib/format.js';
import { currentRoute, hrefWith } from '../lib/router.js';
/** @import { View } from '../lib/dom.js' */
/** @import { Resource } from '../lib/live.js' */

/**
 * The page's heading, which is also the title of the browser tab.
 * @type {(title: string, parts: {subtitle?: View, status?: View, actions?: View}) => View}
 */
export function pageHeader(title, { subtitle, status, actions }) {
  const rendered = () => { document.title = `${title} · witan`; };
  return h('div', { class: 'page-header row' },
    h('div', {},
      h('div', { class: 'row' }, h('h1', { rendered }, title), status),
      h('p', { class: 'muted' }, subtitle)),
    actions && h('div', { class: 'row' }, actions));
}

/** @type {(header: {title?: string, tools?: View}, ...content: View[]) => View} */
export function card({ title, tools }, ...content) {
  return h('section', { class: 'card', 'aria-label': title },
    title && h('div', { class: 'card-header row' },
      h('h2', {}, title), h('div', { class: 'row' }, tools)),
    content);
}

/** @param {View[]} content */
export const cardBody = (...content) => h('div', { class: 'card-body stack' }, content);

/** @type {(main: View, side: View) => View} */
export function split(main, side) {
  return h('div', { class: 'split' },
    h('div', { class: 'stack' }, main), h('div', { class: 'stack' }, side));
}

/** @type {(title: string, hint?: View, action?: View) => View} */
export function emptyState(title, hint, action) {
  return h('div', { class: 'empty' },
    h('strong', {}, title), h('p', { class: 'muted' }, hint), action);
}

/**
 * Labelled values. Empty ones are left out.
 * @param {Record<string, View>} values
 */
export function facts(values) {
  return h('dl', { class: 'facts card-body' }, Object.entries(values).map(([label, value]) =>
    (value || value === 0) && [h('dt', {}, label), h('dd', {}, value)]));
}

/**
 * Links that set one query parameter.
 * @type {(label: string, parameter: string, valuesByTitle: Record<string, string>) => View}
 */
export function tabs(label, parameter, valuesByTitle) {
  const current = currentRoute().query[parameter] ?? '';
  return h('nav', { class: 'tabs', 'aria-label': label },
    Object.entries(valuesByTitle).map(([title, value]) => h('a', {
      href: hrefWith({ [parameter]: value, cursor: null, page: null }),
      'aria-current': value === current && 'true',
    }, title)));
}

/**
 * Show a resource's data, marked if it is stale, or else the reason why there is none.
 * @template T
 * @param {Resource<T>} resource
 * @param {(data: T) => View} view
 * @returns {View}
 */
export function loaded({ data, error, stale, updatedAt }, view) {
  const reason = error && capitalize(error.message);
  if (data !== null) {
    return h('div', { key: 'data' },
      stale && h('p', { class: 'stale-note warn', title: reason },
        `Stale: last updated at ${clockTime(updatedAt)}. `, reason),
      h('div', { class: stale && 'stale' }, view(data)));
  }
  if (!error) return h('p', { class: 'empty muted' }, 'Loading…');
  if (error.temporary) return emptyState('Unavailable, retrying', reason);
  return emptyState(error.status === 404 ? 'Not found' : 'Cannot load this', reason);
}

// Search fields and drop-down lists whose values are in the URL.
import { now } from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { currentRoute, setFilter } from '../lib/router.js';
import { input, select } from './form.js';
/** @import { Props, View } from '../lib/dom.js' */
/** @import { Query } from '../lib/router.js' */

/** @type {(name: string, label: string, alsoSet?: Query) => Props} */
function bind(name, label, alsoSet) {
  const value = currentRoute().query[name] ?? '';
  return {
    'aria-label': label,
    oninput: (/** @type {{target: HTMLInputElement}} */ { target }) =>
      setFilter({ ...alsoSet, [name]: target.value }),
    rendered: (/** @type {HTMLInputElement} */ control) => {
      if (control.value !== value) control.value = value;
    },
  };
}

/** @param {View[]} controls */
export function filterBar(...controls) {
  return h('div', { class: 'filters row', role: 'search' }, controls);
}

/** @type {(name: string, label: string) => View} */
export function textFilter(name, label) {
  return input(name, { type: 'search', placeholder: label, maxlength: 64, ...bind(name, label) });
}

/** @type {(name: string, label: string) => View} */
export const dateFilter = (name, label) =>
  input(name, { type: 'date', title: label, max: '9998-12-31', ...bind(name, label) });

/** @type {(name: string, label: string, choices: [string, string][], alsoSet?: Query) => View} */
export const choiceFilter = (name, label, choices, alsoSet) => select(name, choices, bind(name, label, alsoSet));

export function periodFilter() {
  return choiceFilter('hours', 'Period',
    [['', 'Any time'], ['1', 'Last hour'], ['24', 'Last day'], ['168', 'Last week']]);
}

/** The start of the chosen period, in whole minutes so that the query rarely changes. */
export function periodStart() {
  const hours = Number(currentRoute().query.hours);
  return hours > 0 ? new Date((Math.floor(now() / 60_000) - hours * 60) * 60_000).toJSON() : null;
}

/** The filter `user`. The API takes a local user, shown as `uid 1000`, by number. */
export const chosenUser = () => currentRoute().query.user?.trim().replace(/^uid +/, '');

const collator = new Intl.Collator('en', { numeric: true });
/** @type {(a: {name: string}, b: {name: string}) => number} */
export const byName = (a, b) => collator.compare(a.name, b.name);

/**
 * The items that contain every word of the filter `q`, sorted by name.
 * @template {{name: string}} T
 * @param {T[]} items
 * @param {(item: T) => (string | null)[]} textsOf
 */
export function search(items, textsOf) {
  const words = (currentRoute().query.q ?? '').toLowerCase().split(/\s+/);
  return items.filter((item) => {
    const text = textsOf(item).join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  }).sort(byName);
}

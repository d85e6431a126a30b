// Names the jobs that a dialog is about.
import { h } from '../lib/dom.js';
import { number, shortId } from '../lib/format.js';
/** @import { View } from '../lib/dom.js' */
/** @import { Selection } from '../lib/job-selection.js' */

const NAMED_MAX = 5;

/** @type {(selection: Selection) => View} */
export function jobNames({ jobs }) {
  return jobs.length > 0 && h('ul', { class: 'dialog-list', 'aria-label': 'Affected jobs' },
    jobs.slice(0, NAMED_MAX).map(({ id, title, owner }) =>
      h('li', {}, title, ' ', h('span', { class: 'muted' }, h('code', {}, shortId(id)), ` · ${owner}`))),
    jobs.length > NAMED_MAX && h('li', { class: 'muted' }, `and ${number(jobs.length - NAMED_MAX)} more`));
}

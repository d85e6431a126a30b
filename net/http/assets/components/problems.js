// The cluster's list of problems.
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, plural } from '../lib/format.js';
import { href } from '../lib/router.js';
import { card, loaded } from './layout.js';
import { badge, relativeTime } from './status.js';
import { paged, table } from './table.js';
/** @import { Problem } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/** @param {string} advice whose commands are in backticks, or follow a colon */
export function withCommands(advice) {
  return advice.split(/`(.*?)`|(?<=^|: |, or )((?:witan|journalctl) .*)/).map((text = '', index) => {
    if (index % 3 > 0) return text && h('code', {}, text);
    return index === 0 ? capitalize(text) : text;
  });
}

/** A link to the list, for every page. */
export function problemCount() {
  const count = cluster.problems().data?.items.length ?? 0;
  return count > 0 && h('a', { href: href('') }, plural(count, 'problem'));
}

/** @type {(problems: Problem[]) => View} */
function problemTable(problems) {
  return table(problems, {
    label: 'List of problems',
    key: ({ kind, subject, node }) => `${kind} ${subject} ${node}`,
    columns: [
      ['Severity', ({ severity }) => badge(severity)],
      ['Kind', ({ kind }) => kind],
      ['Subject', ({ subject }) => subject],
      ['Since', ({ since }) => relativeTime(since)],
      ['Details', ({ detail, deadline, remedy }) => [
        h('p', {}, detail, deadline && [' (', relativeTime(deadline), ')']),
        h('p', { class: 'muted' }, withCommands(remedy)),
      ], 'long'],
    ],
  });
}

/** A healthy cluster has no such card. */
export function problemCard() {
  const problems = cluster.problems();
  return Boolean(problems.data?.items.length) &&
    card({ title: 'Problems' }, loaded(problems, ({ items }) => paged(items, problemTable)));
}

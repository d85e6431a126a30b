// The audit log.
import { chosenUser, filterBar, periodFilter, periodStart, textFilter } from '../components/filters.js';
import { card, emptyState, loaded, pageHeader } from '../components/layout.js';
import { PAGE_SIZE, cursorPager, table } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { dateTime, owner, shortId } from '../lib/format.js';
import { isAdmin } from '../lib/session.js';
/** @import { AuditRecord } from '../lib/cluster.js' */
/** @import { Route } from '../lib/router.js' */

/** @param {AuditRecord[]} records */
function recordTable(records) {
  const names = new Map(cluster.members('all').data?.items.map(({ id, name }) => [id, name]));
  return table(records, {
    label: 'Audit records',
    key: ({ time, action, detail }) => `${time} ${action} ${detail}`,
    linger: true,
    empty: emptyState('No matching records'),
    columns: [
      ['Action', ({ action }) => h('strong', {}, action)],
      ['User', owner],
      ['Detail', ({ detail }) => detail, 'long'],
      ['Node', ({ node }) => node && (names.get(node) ?? shortId(node)), 'minor'],
      ['Time', ({ time }) => h('time', { datetime: time }, dateTime(time)), 'long'],
    ],
  });
}

/** @param {Route['query']} query */
function log({ cursor }) {
  return [
    filterBar(textFilter('user', 'Filter by user'), periodFilter()),
    loaded(cluster.audit({ user: chosenUser(), since: periodStart(), limit: PAGE_SIZE, cursor }),
      ({ items, next_cursor: next }) => [recordTable(items), cursorPager(next)]),
  ];
}

/** @param {Route} route */
export function auditPage({ query }) {
  return [
    pageHeader('Audit', { subtitle: 'Administrative actions, and actions on other users’ jobs' }),
    card({}, isAdmin() ? log(query) : emptyState('Not permitted', 'The audit log needs the admin role.')),
  ];
}

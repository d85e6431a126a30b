// The cluster's cron table.
import { button } from '../components/button.js';
import { runNowButton } from '../components/calendar-run.js';
import { confirmAction } from '../components/dialog.js';
import { filterBar, search, textFilter } from '../components/filters.js';
import { lastResult } from '../components/last-run.js';
import { card, emptyState, loaded, pageHeader } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import { badge, relativeTime } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { toast } from '../components/toast.js';
import { send } from '../lib/api.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { owner } from '../lib/format.js';
import { href } from '../lib/router.js';
import { mayManage, mayRun } from '../lib/session.js';
/** @import { CalendarEntry } from '../lib/cluster.js' */

/** @param {CalendarEntry} entry */
function actions(entry) {
  const { name, paused } = entry;
  const verb = paused ? 'Resume' : 'Pause';
  const disabledReason = !mayManage(entry) && 'Only the entry’s owner or an admin can do this';
  async function toggle() {
    await send('POST', ['calendar', name, verb.toLowerCase()]);
    toast('ok', `${verb}d ${name}`);
  }
  const remove = () => confirmAction({
    title: `Remove ${name}?`,
    text: 'The entry is deleted. Jobs that it has already started continue.',
    label: 'Remove entry',
    danger: true,
    submit: () => send('DELETE', ['calendar', name]),
  });
  return [
    runNowButton(entry),
    button(verb, toggle, { label: `${verb} ${name}`, disabledReason }),
    button('Remove', remove, { label: `Remove ${name}`, kind: 'danger', disabledReason }),
  ];
}

/** @param {CalendarEntry[]} entries */
function entryTable(entries) {
  return table(entries, {
    label: 'Calendar entries',
    key: ({ name }) => name,
    empty: emptyState('No entries found', 'Add one to start a job on a schedule.',
      snippet('witan calendar put NAME --cron @daily -- COMMAND')),
    columns: [
      ['Entry', ({ name, reason }) => [h('a', { href: href('calendar', name) }, name), h('small', {}, reason)]],
      ['State', ({ paused }) => badge(paused ? 'paused' : 'active')],
      ['Schedule', ({ cron, timezone }) => [h('code', {}, cron), h('small', {}, timezone)]],
      ['Next run', (entry) => relativeTime(entry.next_at)],
      ['Last run', (entry) => relativeTime(entry.last_at) ?? 'Never'],
      ['Result', lastResult],
      ['Service', ({ service }) => service && h('a', { href: href('services', service) }, service), 'minor'],
      ['Owner', owner, 'minor'],
      mayRun() && ['Actions', actions, 'actions'],
    ],
  });
}

export function calendarPage() {
  return [
    pageHeader('Calendar', { subtitle: 'Jobs that start on a cron schedule' }),
    card({},
      filterBar(textFilter('q', 'Search entries')),
      loaded(cluster.calendar(), ({ items }) =>
        paged(search(items, ({ name, service, user }) => [name, service, user]), entryTable))),
  ];
}

// One calendar entry, and what it runs.
import { runNowButton } from '../components/calendar-run.js';
import { lastResult } from '../components/last-run.js';
import { card, cardBody, facts, loaded, pageHeader, split } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import { badge } from '../components/status.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { dateTime, owner, pairs } from '../lib/format.js';
import { href } from '../lib/router.js';
/** @import { CalendarDetail } from '../lib/cluster.js' */
/** @import { Route } from '../lib/router.js' */

/** @param {CalendarDetail} entry */
function body(entry) {
  const { file, service } = entry;
  const parameters = pairs(entry.parameters);
  return split(
    card({ title: 'Runs' }, cardBody(
      service && h('p', {}, 'The service ', h('a', { href: href('services', service) }, service)),
      file && snippet(file),
      parameters && h('p', {}, 'With ', h('code', {}, parameters)))),
    card({ title: 'Details' }, facts({
      Schedule: h('code', {}, entry.cron),
      'Time zone': entry.timezone,
      'Next run': entry.next_at && dateTime(entry.next_at),
      'Last run': entry.last_at && dateTime(entry.last_at),
      'Last result': lastResult(entry),
      Note: entry.reason,
      'Catch up': entry.catchup,
      Overlap: entry.overlap ? 'allowed' : 'not allowed',
      Owner: owner(entry),
    })));
}

/** @param {Route} route */
export function calendarEntryPage({ id }) {
  const entry = cluster.calendarEntry(id);
  const status = entry.data && badge(entry.data.paused ? 'paused' : 'active');
  const actions = entry.data && runNowButton(entry.data);
  return [pageHeader(id, { subtitle: 'Calendar entry', status, actions }), loaded(entry, body)];
}

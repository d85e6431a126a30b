// The list of jobs. The director filters and pages it.
import { filterBar, periodFilter, periodStart, textFilter } from '../components/filters.js';
import { jobTable, runLink } from '../components/job-table.js';
import { card, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { PAGE_SIZE, cursorPager } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { ENDED, FAILED, RUNNING, WAITING } from '../lib/job.js';
import { href } from '../lib/router.js';
/** @import { Route } from '../lib/router.js' */

const STATES = new Map([
  ['running', RUNNING], ['waiting', [...WAITING, 'stopped']], ['failed', FAILED], ['ended', ENDED],
]);

/** @param {Route} route */
export function jobsPage({ query }) {
  const text = query.q?.trim() ?? '';
  const jobs = cluster.jobs({
    state: STATES.get(query.state ?? '')?.join() ?? query.state,
    name: text,
    user: query.user?.trim(),
    worker: query.worker?.trim(),
    since: periodStart(),
    limit: PAGE_SIZE,
    cursor: query.cursor,
  });
  const byId = /^[0-9a-f][0-9a-f-]{5,}(\.\d+)?$/.test(text) && cluster.job(text).data;
  const empty = Object.keys(query).length > 0
    ? emptyState('No matching jobs', h('a', { href: href('jobs') }, 'Clear the filters'))
    : emptyState('No jobs yet', ['Try ', h('code', {}, 'witan run -- hostname')]);
  return [
    pageHeader('Jobs', { actions: runLink() }),
    tabs('State', 'state',
      { All: '', Running: 'running', Waiting: 'waiting', Failed: 'failed', Ended: 'ended' }),
    card({},
      filterBar(textFilter('q', 'Search by name or ID'), textFilter('user', 'User'),
        textFilter('worker', 'Worker'), periodFilter()),
      loaded(jobs, ({ items, next_cursor: next }) =>
        [jobTable(byId ? [byId, ...items] : items, { empty }), cursorPager(next)])),
  ];
}

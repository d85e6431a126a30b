// The list of jobs. The director filters and pages it.
import { bulkButton } from '../components/bulk-actions.js';
import { chosenUser, filterBar, periodFilter, periodStart, textFilter } from '../components/filters.js';
import { jobTable, runLink } from '../components/job-table.js';
import { card, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { PAGE_SIZE, cursorPager } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { stateFilter } from '../lib/job.js';
import { href } from '../lib/router.js';
/** @import { Route } from '../lib/router.js' */

/** @param {Route} route */
export function jobsPage({ query }) {
  const filters = {
    state: stateFilter(query.state),
    search: query.q?.trim(),
    user: chosenUser(),
    worker: query.worker?.trim(),
    since: periodStart(),
    kind: query.kind?.trim(),
  };
  const jobs = cluster.jobs({ ...filters, limit: PAGE_SIZE, cursor: query.cursor });
  const empty = Object.keys(query).length > 0
    ? emptyState('No matching jobs', h('a', { href: href('jobs') }, 'Clear the filters'))
    : emptyState('No jobs yet', ['Try ', h('code', {}, 'witan run -- hostname')]);
  return [
    pageHeader('Jobs', { actions: [Boolean(jobs.data?.items.length) && bulkButton(query.state, filters), runLink()] }),
    tabs('State', 'state',
      { All: '', Running: 'running', Waiting: 'waiting', Failed: 'failed', Ended: 'ended' }),
    card({},
      filterBar(textFilter('q', 'Search by name or ID'), textFilter('user', 'Owner'),
        textFilter('worker', 'Worker'), textFilter('kind', 'Kind'), periodFilter()),
      loaded(jobs, ({ items, next_cursor: next }) =>
        [jobTable(items, { empty }), cursorPager(next)])),
  ];
}

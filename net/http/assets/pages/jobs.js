// The list of jobs. The director filters and pages it.
import { bulkButton } from '../components/bulk-actions.js';
import { chosenUser, filterBar, periodFilter, periodStart, textFilter } from '../components/filters.js';
import { jobTable, runLink } from '../components/job-table.js';
import { card, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { PAGE_SIZE, cursorPager } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { isActiveWithFailures, stateFilter } from '../lib/job.js';
import { href } from '../lib/router.js';
/** @import { Query, Route } from '../lib/router.js' */

/**
 * An array is not in the state `failed` until all its elements have ended.
 * @param {Query} filters
 */
function activeArraysCard(filters) {
  const arrays = cluster.startedJobs(filters).data?.items.filter(isActiveWithFailures) ?? [];
  return arrays.length > 0 && card({ title: 'Unfinished arrays with failed elements' },
    jobTable(arrays.slice(0, PAGE_SIZE), { empty: null, label: 'Unfinished arrays' }));
}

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
    h('div', { class: 'stack' },
      query.state === 'failed' && activeArraysCard(filters),
      card({},
        filterBar(textFilter('q', 'Search by name or ID'), textFilter('user', 'Owner'),
          textFilter('worker', 'Worker'), textFilter('kind', 'Kind'), periodFilter()),
        loaded(jobs, ({ items, next_cursor: next }) =>
          [jobTable(items, { empty }), cursorPager(next)]))),
  ];
}

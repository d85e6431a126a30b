// The list of workers. All are loaded, so that search and totals cover them, but one page is drawn.
import { filterBar, search, textFilter } from '../components/filters.js';
import { card, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { reservedCpu, reservedMemory, reservedResources } from '../components/reservations.js';
import { badge, slotUsage } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { drainOrEnable, workerState } from '../components/worker-actions.js';
import { workerLoad } from '../components/worker-load.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { number, pairs, relative } from '../lib/format.js';
import { href } from '../lib/router.js';
import { isAdmin } from '../lib/session.js';
/** @import { Worker } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

const CATEGORIES = { All: '', Ready: 'ready', Maintenance: 'maintenance', Failing: 'failing' };

/** @param {Worker} worker */
function categoryOf(worker) {
  const state = workerState(worker);
  if (state === 'connected') return 'ready';
  return ['disabled', 'draining', 'drained', 'stopped'].includes(state) ? 'maintenance' : 'failing';
}

/** @param {View} share */
const reserved = (share) => share && h('small', { class: 'nowrap' }, share, ' reserved');

/** @param {Worker[]} workers */
function workerTable(workers) {
  return table(workers, {
    label: 'Workers',
    key: ({ id }) => id,
    empty: emptyState('No workers found', h('a', { href: href('director') }, 'How to add a node')),
    columns: [
      ['Worker', ({ id, name, address, reason }) =>
        [h('a', { href: href('workers', id) }, name), h('small', { class: 'mono' }, address), h('small', {}, reason)]],
      ['State', (worker) => badge(workerState(worker))],
      ['Slots', (worker) => [slotUsage(worker), h('small', {}, pairs(worker.kinds))]],
      ['CPU', (worker) => [
        workerLoad(worker, 'cpu_percent'),
        reserved(reservedCpu(worker, false)),
        h('small', {}, reservedResources(worker)),
      ], 'wide'],
      ['Memory', (worker) => [workerLoad(worker, 'memory_percent'), reserved(reservedMemory(worker, false))], 'long'],
      ['Last contact', ({ last_contact_ms: ms }) => ms !== null && relative(ms)],
      ['Version', ({ version }) => version, 'minor'],
      isAdmin() && ['Actions', drainOrEnable, 'actions'],
    ],
  });
}

/** @param {Route} route */
export function workersPage({ query }) {
  const workers = cluster.workers();
  const found = search(workers.data?.items ?? [],
    (worker) => [worker.name, worker.address, worker.version, workerState(worker)]);
  /** @param {string} [category] */
  const within = (category) => found.filter((worker) => !category || categoryOf(worker) === category);
  const counted = Object.entries(CATEGORIES).map(([title, category]) =>
    [workers.data ? `${title} (${number(within(category).length)})` : title, category]);
  return [
    pageHeader('Workers', { subtitle: 'The nodes that run jobs' }),
    tabs('State', 'state', Object.fromEntries(counted)),
    card({},
      filterBar(textFilter('q', 'Search by name, address or version')),
      loaded(workers, () => paged(within(query.state), workerTable))),
  ];
}

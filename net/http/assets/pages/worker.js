// One worker and its jobs.
import { jobTable } from '../components/job-table.js';
import { card, emptyState, facts, loaded, pageHeader, split } from '../components/layout.js';
import { reservedCpu, reservedMemory, reservedResources } from '../components/reservations.js';
import { badge, notice, slotUsage } from '../components/status.js';
import { PAGE_SIZE, cursorPager, paged } from '../components/table.js';
import { workerActions, workerState } from '../components/worker-actions.js';
import { workerLoad } from '../components/worker-load.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, pairs, relative } from '../lib/format.js';
import { ENDED, RUNNING } from '../lib/job.js';
import { isAdmin } from '../lib/session.js';
/** @import { Worker } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

/** @type {(worker: Worker, cursor?: string) => View} */
function body(worker, cursor) {
  const member = cluster.members('all').data?.items.find(({ id }) => id === worker.id);
  const running = cluster.allJobs({ worker: worker.id, state: RUNNING.join() });
  const ended = cluster.jobs({ worker: worker.id, state: ENDED.join(), limit: PAGE_SIZE, cursor });
  return split([
    worker.reason && notice('warn', capitalize(worker.reason)),
    card({ title: 'Running jobs' }, loaded(running, ({ items }) =>
      paged(items, (page) => jobTable(page, { empty: emptyState('No running jobs'), compact: true })))),
    card({ title: 'Ended jobs' }, loaded(ended, ({ items, next_cursor: next }) =>
      [jobTable(items, { empty: emptyState('No ended jobs'), compact: true }), cursorPager(next)])),
  ], card({ title: 'Details' }, facts({
    Slots: slotUsage(worker),
    CPU: workerLoad(worker, 'cpu_percent'),
    Memory: workerLoad(worker, 'memory_percent'),
    'CPU reserved': reservedCpu(worker),
    'Memory reserved': reservedMemory(worker),
    Resources: reservedResources(worker),
    'Jobs by kind': pairs(worker.kinds),
    Address: worker.address,
    'Last contact': worker.last_contact_ms !== null && relative(worker.last_contact_ms),
    Membership: member && badge(member.state),
    Zone: member?.zone,
    Labels: member && pairs(member.labels),
    Version: worker.version,
  })));
}

/** @param {Route} route */
export function workerPage({ id, query }) {
  const resource = cluster.worker(id);
  const worker = resource.data;
  return [
    pageHeader(worker?.name ?? 'Worker', {
      subtitle: h('code', {}, worker?.id ?? id),
      status: worker && badge(workerState(worker)),
      actions: worker && isAdmin() && workerActions(worker),
    }),
    loaded(resource, (data) => body(data, query.cursor)),
  ];
}

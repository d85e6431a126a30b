// The history of a job's attempts.
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { duration } from '../lib/format.js';
import { hrefWith } from '../lib/router.js';
import { mayManage } from '../lib/session.js';
import { workerLink } from './job-table.js';
import { card, emptyState, loaded } from './layout.js';
import { badge, relativeTime } from './status.js';
import { table } from './table.js';
/** @import { Attempt, JobDetail } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/** @type {Record<string, string | undefined>} */
const CAUSES = {
  exit_code: 'failed', signal: 'killed', timeout: 'timed out', out_of_memory: 'out of memory',
  check_failed: 'check failed',
};

/** @param {Attempt} row */
function outputLink({ attempt }) {
  return h('a', {
    href: hrefWith({ attempt, step: null }),
    'aria-label': `Output of attempt ${attempt}`,
    onclick: () => document.querySelector('.output')?.closest('.card')?.scrollIntoView({ block: 'nearest' }),
  }, 'Output');
}

/** @type {(job: JobDetail) => View} */
export function jobAttempts(job) {
  if (job.array || !job.attempt) return null;
  return card({ title: 'Attempts' }, loaded(cluster.attempts(job.id), ({ items }) => table(items.toReversed(), {
    label: 'List of attempts',
    key: ({ attempt }) => attempt,
    empty: emptyState('No attempts recorded'),
    columns: [
      ['Attempt', ({ attempt, step }) =>
        [h('strong', {}, attempt), job.step_count > 1 && h('small', {}, `Step ${step}`)]],
      ['Result', ({ cause, note }) =>
        [badge(cause ? CAUSES[cause] ?? cause : 'running'), note && h('small', {}, note)]],
      ['Worker', ({ worker, worker_id: id }) => workerLink(worker, id)],
      ['Started', (row) => relativeTime(row.started_at)],
      ['Duration', ({ duration_ms: ms }) => ms !== null && duration(ms)],
      ['Exit code', (row) => row.exit_code],
      mayManage(job) && ['Output', outputLink, 'actions'],
    ],
  })));
}

// One job: why it waits, its steps or array elements, its output and its details.
import { byName } from '../components/filters.js';
import { jobActions, skipButton } from '../components/job-actions.js';
import { jobAttempts } from '../components/job-attempts.js';
import { jobOutput } from '../components/job-output.js';
import { jobTable, workerLink } from '../components/job-table.js';
import { card, cardBody, emptyState, facts, loaded, pageHeader, split, tabs } from '../components/layout.js';
import { fileActions } from '../components/result-files.js';
import { snippet } from '../components/snippet.js';
import { badge, meter, notice, relativeTime, slotUsage } from '../components/status.js';
import { PAGE_SIZE, cursorPager, paged, table } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, duration, number, owner, shortId, size } from '../lib/format.js';
import {
  ENDED, FAILED, WAITING, attributeLabel, commandText, displayState, failedElements, jobTitle, runTime, stateFilter,
} from '../lib/job.js';
import { currentRoute, href, hrefWith } from '../lib/router.js';
import { mayManage } from '../lib/session.js';
/** @import { JobArray, JobDetail, Step } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

/** @param {JobDetail} job */
function reasonView(job) {
  if (!WAITING.includes(displayState(job))) {
    const text = job.failure ?? job.reason;
    return text && !job.array &&
      notice(FAILED.includes(job.state) ? 'bad' : 'info', capitalize(text));
  }
  return card({ title: 'Why is it waiting?' }, loaded(cluster.explanation(job.id), (why) => [
    cardBody(notice('info', capitalize(why.summary))),
    paged(why.workers.toSorted(byName), (workers) => table(workers, {
      label: 'Candidate workers',
      key: (worker) => worker.id,
      columns: [
        ['Worker', (worker) => workerLink(worker.name, worker.id)],
        ['Slots', slotUsage],
        ['Reason', (worker) => worker.reason, 'long'],
      ],
    })),
  ]));
}

/** @type {(job: JobDetail, steps: Step[]) => View} */
function stepTable(job, steps) {
  /** @param {number | null} attempt */
  const hasOutput = (attempt) => Boolean(attempt) && mayManage(job);
  return table(steps, {
    label: 'List of steps',
    key: (step) => step.step,
    columns: [
      ['Step', ({ step, name, command, options, attempt }) => [
        h(hasOutput(attempt) ? 'a' : 'strong', { href: hasOutput(attempt) && hrefWith({ step, attempt: null }) },
          `${step}. `, name),
        h('small', { class: 'mono' }, commandText(command)),
        options && h('small', {}, options),
      ]],
      !job.array && ['State', (step) => badge(step.state === 'good' ? 'succeeded' : step.state)],
      ['Worker', (step) => workerLink(step.worker)],
      ['Duration', runTime],
      ['Exit code', (step) => step.exit_code],
      ['Actions', (step) => skipButton(job, step, steps), 'actions'],
    ],
  });
}

/** @type {(job: JobDetail, array: JobArray) => View} */
function elements(job, array) {
  const { total, succeeded, running, cancelled } = array;
  const failed = failedElements(job);
  const waiting = array.remaining ?? array.waiting;
  /** @type {(tone: string, value: number, text: string) => View} */
  const count = (tone, value, text) => h('span', { class: `dot ${tone}` }, `${number(value)} ${text}`);
  const tools = [
    count('ok', succeeded, 'succeeded'), count('bad', failed, 'failed'),
    count('info', running, 'running'), count('neutral', waiting, 'waiting'),
    !!cancelled && count('neutral', cancelled, 'cancelled'),
  ];
  const { state, cursor } = currentRoute().query;
  const list = cluster.jobs({ array: job.id, state: stateFilter(state), limit: PAGE_SIZE, cursor });
  const empty = emptyState('No matching elements', 'Ended elements leave the history after a while.');
  return card({ title: 'Elements', tools },
    cardBody(meter(total, { ok: succeeded, bad: failed, info: running })),
    tabs('State', 'state', { All: '', Running: 'running', Failed: 'failed' }),
    loaded(list, ({ items, next_cursor: next }) =>
      [jobTable(items, { empty, compact: true }), cursorPager(next)]));
}

/** @param {JobDetail} job */
function details(job) {
  const attributes = Object.entries(job.attributes).map(([name, value]) => [attributeLabel(name), value]);
  return facts({
    Number: job.number ? `n${job.number}` : null,
    Owner: owner(job),
    Account: job.user && job.account,
    Worker: workerLink(job.worker, job.worker_id),
    'Element of': job.array_id && h('a', { href: href('jobs', job.array_id) }, shortId(job.array_id)),
    Index: job.array_index,
    Line: job.line,
    Submitted: relativeTime(job.submitted_at),
    [job.start_is_estimate ? 'Expected start (estimate)' : 'Expected start']: relativeTime(job.expected_start_at),
    Started: relativeTime(job.started_at),
    Ended: relativeTime(job.ended_at),
    Duration: runTime(job),
    'CPU time': job.cpu_time_ms ? duration(job.cpu_time_ms) : null,
    'Peak memory': job.peak_memory_bytes ? size(job.peak_memory_bytes) : null,
    'Exit code': job.exit_code,
    Signal: job.signal || null,
    Attempt: job.attempt || null,
    Restarts: job.restarts,
    Fence: job.worker && job.fence?.toString(),
    ...Object.fromEntries(attributes),
    'Last checkpoint': job.checkpoint_bytes ? `${size(job.checkpoint_bytes)}, attempt ${job.checkpoint_attempt}` : null,
    'Checkpoint problem': job.checkpoint_reason,
    Results: job.results,
    'Results expire': relativeTime(job.results_expire_at),
    Replication: job.replication,
    'Replication problem': job.replication_reason,
    Service: job.service && h('a', { href: href('services', job.service) }, job.service),
  });
}

/**
 * An element's row of its sweep. An object would put numeric names first, so the order is that of `columns`.
 * @param {JobDetail} job
 */
function valuesCard({ values, columns }) {
  const names = columns?.length ? columns : Object.keys(values ?? {});
  const row = new Map(Object.entries(values ?? {}));
  return row.size > 0 && card({ title: 'Values' }, h('dl', { class: 'facts card-body' },
    names.map((name) => [h('dt', {}, name), h('dd', {}, row.get(name))])));
}

/** @param {JobDetail} job */
function body(job) {
  const steps = job.step_count > 1 ? cluster.steps(job.id) : null;
  return split([
    reasonView(job),
    steps && card({ title: 'Steps' }, loaded(steps, ({ items }) => stepTable(job, items))),
    job.array ? elements(job, job.array) : jobOutput(job, steps?.data?.items ?? []),
    jobAttempts(job),
  ], [
    valuesCard(job),
    card({ title: 'Details' }, details(job)),
    !steps && card({ title: 'Command' }, cardBody(snippet(commandText(job.command)))),
  ]);
}

/** @param {JobDetail} job */
const hasRun = ({ array, attempt }) => (array ? array.succeeded + array.failed : attempt ?? 0) > 0;

/** @param {Route} route */
export function jobPage({ id }) {
  const resource = cluster.job(id);
  const job = resource.data;
  return [
    pageHeader(job ? jobTitle(job) : 'Job', {
      subtitle: h('code', {}, job?.id ?? id),
      status: job && badge(displayState(job)),
      actions: job && [
        job.download && ENDED.includes(job.state) && hasRun(job) && mayManage(job) && fileActions(job),
        jobActions(job),
      ],
    }),
    loaded(resource, body),
  ];
}

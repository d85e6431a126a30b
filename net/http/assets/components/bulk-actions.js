// Cancelling or retrying many jobs. The dialog counts them, and the action names each by its id.
import { apiUrl, refreshData, sendWithoutRefresh } from '../lib/api.js';
import { number, plural } from '../lib/format.js';
import { JOBS_READ_MAX, selectJobs } from '../lib/job-selection.js';
import { stateFilter } from '../lib/job.js';
import { isAdmin, mayRun, session } from '../lib/session.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { jobNames } from './job-names.js';
import { toast } from './toast.js';
/** @import { ApiError } from '../lib/api.js' */
/** @import { Job } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Selection } from '../lib/job-selection.js' */
/** @import { Query } from '../lib/router.js' */

/** @typedef {{handled: number, changed: number, ended: number, refusals: string[], warnings: string[]}} Progress */

const OWNERS_NAMED_MAX = 5;
const CANCEL = { path: 'cancel', verb: 'Cancel', done: 'Cancelled', danger: true };
const RETRY = { path: 'retry', verb: 'Retry', done: 'Retried', danger: false };
const ACTIONS = new Map([['running', CANCEL], ['waiting', CANCEL], ['failed', RETRY]]);

/** @type {(action: typeof CANCEL, id: string, progress: Progress) => Promise<void>} */
async function applyToJob(action, id, progress) {
  try {
    const { warning } = await sendWithoutRefresh('POST', apiUrl(['jobs', id, action.path]));
    progress.changed++;
    if (warning) progress.warnings.push(`job ${id}: ${warning}`);
  } catch (caught) {
    const { temporary, status, message } = /** @type {ApiError} */ (caught);
    if (temporary || status === 401) throw caught;
    if (action === CANCEL && (status === 404 || status === 409)) progress.ended++;
    else progress.refusals.push(`job ${id}: ${message}`);
  }
}

/**
 * After a failure, another call with the same `progress` continues with the remaining jobs.
 * @type {(action: typeof CANCEL, selection: Selection, filters: Query, progress: Progress) => Promise<void>}
 */
async function applyToAll(action, { jobs }, filters, progress) {
  // A kept job that has succeeded since it was counted could still be cancelled.
  const kept = action === CANCEL ? (await selectJobs({ ...filters, state: 'executed' })).jobs : [];
  const succeeded = new Set(kept.map(({ id }) => id));
  try {
    for (const { id } of jobs.slice(progress.handled)) {
      if (succeeded.has(id)) progress.ended++;
      else await applyToJob(action, id, progress);
      progress.handled++;
    }
  } catch (error) {
    const sofar = `${action.done} ${number(progress.changed)} of ${plural(jobs.length, 'job')}`;
    throw new Error(`${sofar}, and then stopped: ${/** @type {Error} */ (error).message}`, { cause: error });
  } finally {
    refreshData();
  }
}

/** @type {(action: typeof CANCEL, progress: Progress) => void} */
function report({ done }, { changed, ended, refusals, warnings }) {
  let result = `${done} ${plural(changed, 'job')}`;
  if (ended > 0) result += `; ${plural(ended, 'job')} had already ended`;
  if (warnings.length > 0) result += `; ${plural(warnings.length, 'warning')}: ${warnings[0]}`;
  if (refusals.length === 0) toast(warnings.length > 0 ? 'warn' : 'ok', result);
  else toast('bad', `${result}; ${plural(refusals.length, 'job')} refused: ${refusals[0]}`);
}

/** @param {Selection} selection */
function describe({ jobs, complete }) {
  const owners = [...new Set(jobs.map(({ owner }) => owner))].sort();
  const named = owners.slice(0, OWNERS_NAMED_MAX);
  if (owners.length > named.length) named.push(`${number(owners.length - named.length)} more`);
  return [
    `Owned by ${new Intl.ListFormat('en-GB').format(named)}. `,
    complete
      ? 'Jobs that match later are left alone.'
      : `These are only the newest ${number(JOBS_READ_MAX)}. Repeat this for the others.`,
  ];
}

/** @type {(action: typeof CANCEL, noun: string, filters: Query) => Promise<void>} */
async function ask(action, noun, filters) {
  const page = location.hash;
  const selection = await selectJobs(filters);
  if (location.hash !== page) return;
  if (selection.jobs.length === 0) {
    toast('info', `There is no ${noun} that you can ${action.path}`);
    return;
  }
  /** @type {Progress} */
  const progress = { handled: 0, changed: 0, ended: 0, refusals: [], warnings: [] };
  confirmAction({
    title: `${action.verb} ${plural(selection.jobs.length, noun)}?`,
    text: describe(selection),
    fields: jobNames(selection),
    label: `${action.verb} ${plural(selection.jobs.length, 'job')}`,
    danger: action.danger,
    async submit() {
      await applyToAll(action, selection, filters, progress);
      report(action, progress);
    },
  });
}

/** @type {(category: string | undefined, filters: Query) => View} */
export function bulkButton(category, filters) {
  const action = ACTIONS.get(category ?? '');
  const user = isAdmin() ? filters.user : session.user?.name;
  if (!action || !mayRun()) return null;
  return button(`${action.verb} all matching`, () => ask(action, `${category} job`, { ...filters, user }), {
    kind: action.danger ? 'danger' : '',
    disabledReason: Boolean(filters.user) && filters.user !== user && 'Only the jobs’ owner or an admin can do this',
  });
}

/** @type {(array: Job) => View} */
export function retryElementsButton({ id }) {
  return button('Retry failed elements',
    () => ask(RETRY, 'failed element', { array: id, state: stateFilter('failed') }));
}

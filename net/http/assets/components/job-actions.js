// The actions that the director allows for a job.
import { apiUrl, get, sendTo, submitJob } from '../lib/api.js';
import { capitalize } from '../lib/format.js';
import { FAILED, isActiveWithFailures, jobTitle } from '../lib/job.js';
import { href } from '../lib/router.js';
import { mayManage } from '../lib/session.js';
import { retryElementsButton } from './bulk-actions.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { toast } from './toast.js';
/** @import { ApiError } from '../lib/api.js' */
/** @import { JobDetail, Step } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Query } from '../lib/router.js' */

/**
 * An action that is allowed has a button, unless it is `pointless`. One that `continues` the job needs its checkpoint.
 * @type {{name: string, continues?: boolean, pointless?: (job: JobDetail) => boolean, warning?: string,
 *   result?: string}[]}
 */
const ACTIONS = [
  { name: 'retry', continues: true },
  { name: 'resume', continues: true },
  {
    name: 'stop',
    pointless: (job) => job.state === 'executing' && job.step_count === 1 && !job.array,
    result: 'The job pauses before its next step or element',
  },
  { name: 'archive', warning: 'An archived job cannot be retried.' },
  {
    name: 'requeue',
    pointless: (job) => job.state !== 'executing',
    warning: 'This terminates the current step and all its processes, and queues the step again.',
  },
  { name: 'requeue', pointless: (job) => job.restarts === null || job.state !== 'scheduled' }, // ends the delay
  { name: 'abort', warning: 'This terminates the current step and all its processes. The job can be retried.' },
  {
    name: 'cancel',
    pointless: (job) => job.succeeded === true,
    warning: 'This terminates the job and all its processes. A cancelled job cannot be retried.',
  },
];

/**
 * Submit a job and go to its page.
 * @type {(segments: string[], body?: object) => Promise<void>}
 */
export async function startJob(segments, body) {
  const { id, warnings } = await submitJob(segments, body);
  location.hash = href('jobs', id);
  if (warnings.length > 0) toast('info', warnings.join('; '));
}

/** @type {(job: JobDetail, action: string, request?: {query?: Query, body?: object}) => Promise<void>} */
async function perform(job, action, { query, body } = {}) {
  const { warning } = await sendTo('POST', apiUrl(['jobs', job.id, action], query), body);
  if (warning) toast('warn', `${action} requested, but ${warning}`);
  else toast('ok', ACTIONS.find(({ name }) => name === action)?.result ?? `${action} requested`);
}

/**
 * Retry or resume a job. If that would lose its checkpoint, ask whether to give it up.
 * @type {(job: JobDetail, action: string) => Promise<void>}
 */
async function continueJob(job, action) {
  try {
    await perform(job, action);
  } catch (caught) {
    if (/** @type {ApiError} */ (caught).field !== 'discard_checkpoint') throw caught;
    const verb = capitalize(action);
    confirmAction({
      title: `${verb} ${jobTitle(job)} without the latest checkpoint?`,
      text: [
        job.checkpoint_reason && `${capitalize(job.checkpoint_reason)}. `,
        job.array ? 'An element whose checkpoint cannot be read' : 'The job',
        ' continues from its previous checkpoint, or starts over. The work since then is lost.',
      ],
      label: `Discard and ${action}`,
      danger: true,
      submit: () => perform(job, action, { query: { discard_checkpoint: 'true' } }),
    });
  }
}

/** @param {JobDetail} job */
export function jobActions(job) {
  if (!mayManage(job)) return null;
  const buttons = ACTIONS.map(({ name, continues, pointless, warning }) => {
    const verb = capitalize(name);
    const submit = () => (continues ? continueJob(job, name) : perform(job, name));
    const ask = () => confirmAction(
      { title: `${verb} ${jobTitle(job)}?`, text: warning, label: `${verb} job`, danger: true, submit });
    return job.actions.includes(name) && !pointless?.(job) &&
      button(verb, warning ? ask : submit, { kind: warning && 'danger' });
  });
  return [isActiveWithFailures(job) && retryElementsButton(job), buttons];
}

/** @type {(job: JobDetail, step: Step, steps: Step[]) => {text: string, retries?: boolean}} */
function skipEffect(job, step, steps) {
  if (job.state === 'stopped') return { text: 'The job will leave out this step when it is resumed.' };
  const text = 'The job will go on without this step.';
  if (!FAILED.includes(job.state)) return { text };
  const failed = steps.filter(({ state }) => FAILED.includes(state));
  if (failed.length === 1 && failed[0] === step) return { text, retries: true };
  return { text: `The job stays ${job.state} at another step, and will leave out this one when it is retried.` };
}

/** @type {(job: JobDetail, step: Step, steps: Step[]) => View} */
export function skipButton(job, step, steps) {
  const name = step.name ?? String(step.step);
  const label = `Skip step ${name}`;
  const { text, retries } = skipEffect(job, step, steps);
  async function submit() {
    await perform(job, 'skip', { body: { step: name } });
    // A failed job stays so after a skip, unless that was its last step.
    if (retries && FAILED.includes((await get(apiUrl(['jobs', job.id]))).state)) await continueJob(job, 'retry');
  }
  const ask = () => confirmAction({ title: `${label}?`, text, label: 'Skip step', danger: true, submit });
  return step.skippable && button('Skip', ask, { label });
}

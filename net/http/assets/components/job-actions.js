// The actions that apply to a job in its current state.
import { send, submitJob } from '../lib/api.js';
import { outcome, steps } from '../lib/cluster.js';
import { capitalize } from '../lib/format.js';
import { ENDED, FAILED, WAITING, jobTitle } from '../lib/job.js';
import { href } from '../lib/router.js';
import { mayManage, mayRun } from '../lib/session.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { toast } from './toast.js';
/** @import { JobDetail, Step } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

const ACTIVE = [...WAITING, 'executing', 'stopping', 'stopped'];

/** @param {JobDetail} job */
function hasParallelSteps(job) {
  if (job.step_count < 2) return false;
  return steps(job.id).data?.items.filter(({ state }) => ['executing', 'queued'].includes(state)).length !== 1;
}

/** @type {{name: string, applies: (job: JobDetail) => boolean, warning?: string, result?: string}[]} */
const ACTIONS = [
  { name: 'retry', applies: (job) => FAILED.includes(job.state) },
  { name: 'resume', applies: (job) => ['stopping', 'stopped'].includes(job.state) },
  {
    name: 'stop',
    applies: (job) =>
      WAITING.includes(job.state) || (job.state === 'executing' && (job.step_count > 1 || job.array !== null)),
    result: 'The job pauses before its next step or element',
  },
  {
    name: 'archive',
    applies: (job) => ENDED.includes(job.state) && job.state !== 'done' && !job.array_id,
    warning: 'An archived job cannot be retried.',
  },
  {
    name: 'requeue',
    applies: (job) => !job.array && job.state === 'executing' && !hasParallelSteps(job),
    warning: 'This terminates the current step and all its processes, and queues the step again.',
  },
  {
    name: 'abort',
    applies: (job) => !job.array && ['executing', 'stopping', 'failing'].includes(job.state),
    warning: 'This terminates the current step and all its processes. The job can be retried.',
  },
  {
    name: 'cancel',
    applies: (job) => !ENDED.includes(job.state) && (job.state !== 'cancelling' || job.unreachable),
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

/** @type {(job: JobDetail, action: string, body?: object) => Promise<void>} */
async function perform(job, action, body) {
  await send('POST', ['jobs', job.id, action], body);
  toast('ok', ACTIONS.find(({ name }) => name === action)?.result ?? `${action} requested`);
}

/** @type {(job: JobDetail, action: string) => string | false} */
function disabledReason(job, action) {
  if (!mayManage(job)) return 'Only the job’s owner or an admin can do this';
  if (job.array_id && ENDED.includes(job.state)) {
    const { data: array } = outcome(job.array_id);
    if (!array || ENDED.includes(array.state)) return 'After an array has ended, retry the whole array';
  }
  return job.unreachable && action !== 'cancel' && 'The job’s worker is unreachable';
}

/** @param {JobDetail} job */
export function jobActions(job) {
  return mayRun() && ACTIONS.map(({ name, applies, warning }) => {
    const verb = capitalize(name);
    const submit = () => perform(job, name);
    const ask = () => confirmAction(
      { title: `${verb} ${jobTitle(job)}?`, text: warning, label: `${verb} job`, danger: true, submit });
    return applies(job) && button(verb, warning ? ask : submit,
      { kind: warning && 'danger', disabledReason: disabledReason(job, name) });
  });
}

/** @type {(job: JobDetail, step: Step) => View} */
export function skipButton(job, { step, name, state }) {
  const applies = !job.array && [...ACTIVE, ...FAILED].includes(job.state) &&
    [...WAITING, ...FAILED, 'stopped'].includes(state);
  const label = `Skip step ${name ?? step}`;
  return applies && mayManage(job) && button('Skip', () => confirmAction({
    title: `${label}?`,
    text: 'The job will go on without this step.',
    label: 'Skip step',
    danger: true,
    submit: () => perform(job, 'skip', { step: name ?? String(step) }),
  }), { label, disabledReason: disabledReason(job, 'skip') });
}

// The actions that the director allows for a job.
import { download, send, submitJob } from '../lib/api.js';
import { capitalize } from '../lib/format.js';
import { jobTitle } from '../lib/job.js';
import { href } from '../lib/router.js';
import { mayManage } from '../lib/session.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { toast } from './toast.js';
/** @import { JobDetail, Step } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/**
 * An action that is allowed has a button, unless it is `pointless`.
 * @type {{name: string, pointless?: (job: JobDetail) => boolean, warning?: string, result?: string}[]}
 */
const ACTIONS = [
  { name: 'retry' },
  { name: 'resume' },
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

/** @type {(job: JobDetail, action: string, body?: object) => Promise<void>} */
async function perform(job, action, body) {
  const { warning } = await send('POST', ['jobs', job.id, action], body);
  if (warning) toast('warn', `${action} requested, but ${warning}`);
  else toast('ok', ACTIONS.find(({ name }) => name === action)?.result ?? `${action} requested`);
}

/** @param {JobDetail} job */
export function jobActions(job) {
  return mayManage(job) && ACTIONS.map(({ name, pointless, warning }) => {
    const verb = capitalize(name);
    const submit = () => perform(job, name);
    const ask = () => confirmAction(
      { title: `${verb} ${jobTitle(job)}?`, text: warning, label: `${verb} job`, danger: true, submit });
    return job.actions.includes(name) && !pointless?.(job) &&
      button(verb, warning ? ask : submit, { kind: warning && 'danger' });
  });
}

/**
 * A page cannot tell whether the browser has stored a download, so only a deletion frees the results.
 * @type {(job: JobDetail) => View}
 */
export function fileActions(job) {
  const path = ['jobs', job.id, 'files'];
  return [
    button('Download files', () => download(path, { warnings: 'true', confirm: 'false' })),
    button('Delete files', () => confirmAction({
      title: `Delete the result files of ${jobTitle(job)}?`,
      text: 'This frees their part of the quota. They cannot be downloaded again.',
      label: 'Delete results',
      danger: true,
      submit: async () => {
        await send('DELETE', path);
        toast('ok', 'The result files are deleted');
      },
    }), { kind: 'danger' }),
  ];
}

/** @type {(job: JobDetail, step: Step) => View} */
export function skipButton(job, { step, name, skippable }) {
  const label = `Skip step ${name ?? step}`;
  return skippable && button('Skip', () => confirmAction({
    title: `${label}?`,
    text: 'The job will go on without this step.',
    label: 'Skip step',
    danger: true,
    submit: () => perform(job, 'skip', { step: name ?? String(step) }),
  }), { label });
}

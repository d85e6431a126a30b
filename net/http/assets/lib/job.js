// What a job's fields mean for display.
import { now } from './cluster.js';
import { capitalize, duration, shortId } from './format.js';
/** @import { Execution, Job, Outcome } from './cluster.js' */

export const WAITING = ['pending', 'scheduled', 'queued'];
export const RUNNING = ['executing', 'stopping', 'failing', 'aborting', 'cancelling'];
export const FAILED = ['failed', 'aborted'];
export const ENDED = [...FAILED, 'executed', 'done', 'cancelled'];

const CATEGORIES = new Map([
  ['running', RUNNING], ['waiting', [...WAITING, 'stopped']], ['failed', FAILED], ['ended', ENDED],
]);

/** Expand a category into the API's list of states. */
export const stateFilter = (name = '') => CATEGORIES.get(name)?.join() ?? name;

/** @type {Record<string, string>} For the attributes and API fields whose name says too little. */
const LABELS = {
  on: 'Worker labels', user: 'Runs as', run_as: 'Runs as', env: 'Environment', download: 'Result files',
  stdin: 'Standard input', on_lost: 'If worker is lost', not_before: 'Start at', indexes: 'Array',
};

/** @param {string} name */
export const attributeLabel = (name) => LABELS[name] ?? capitalize(name.replaceAll('_', ' ').replace('cpu', 'CPU'));

const SHELLS = ['sh -c', '/bin/sh -euc']; // from the run form, and from job files

/**
 * A command as it would be typed into a shell.
 * @param {string[] | null} command
 */
export function commandText(command) {
  if (command?.length === 3 && SHELLS.includes(`${command[0]} ${command[1]}`)) return command[2];
  return (command ?? [])
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(' ');
}

/** @param {Job} job */
export function jobTitle(job) {
  const title = job.name || commandText(job.command) || shortId(job.id);
  const short = title.length > 70 ? `${title.slice(0, 69)}…` : title;
  return job.array_id ? `${short} [${job.array_index}]` : short;
}

/**
 * The stored state alone can mislead, because `done` also covers archived failures.
 * @param {Outcome} job
 */
export function displayState(job) {
  if (job.unreachable) return 'unknown';
  if (job.succeeded) return 'succeeded';
  return job.state === 'done' ? 'archived' : job.state;
}

/** @param {Job} job */
export const failedElements = ({ array }) => (array ? array.errored ?? array.failed : 0);

/** @param {Job} job */
export const isActiveWithFailures = (job) =>
  !ENDED.includes(job.state) && job.state !== 'cancelling' && failedElements(job) > 0;

/** @param {Execution} execution a job or a step */
export function runTime({ state, started_at: started, ended_at: ended }) {
  const end = RUNNING.includes(state) ? now() : ended && Date.parse(ended);
  if (!started || !end) return null;
  const ms = end - Date.parse(started);
  return ms < 1000 ? '<1s' : duration(ms);
}

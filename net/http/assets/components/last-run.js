// The outcome of a calendar entry's last run.
import { outcome } from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { displayState } from '../lib/job.js';
import { href } from '../lib/router.js';
import { badge } from './status.js';
/** @import { CalendarEntry } from '../lib/cluster.js' */

const INTERVAL_MS = 5000; // each row of a table asks on its own

/** @param {CalendarEntry} entry */
export function lastResult({ last_job: job, reason }) {
  if (!job) return reason && 'No job was started';
  const { data, error } = outcome(job, INTERVAL_MS);
  if (error?.status === 404) return 'No longer in the history';
  return h('a', { href: href('jobs', job) }, data ? badge(displayState(data)) : 'Show the job');
}

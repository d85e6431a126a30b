// Reads the jobs that a dialog is about, once, so that its text and its action agree.
import { readItems } from './api.js';
import { owner } from './format.js';
import { jobTitle } from './job.js';
/** @import { Job } from './cluster.js' */
/** @import { Query } from './router.js' */

/**
 * @typedef {object} Selection
 * @property {{id: string, title: string, owner: string}[]} jobs newest first
 * @property {boolean} complete false if older jobs were not read
 */

export const JOBS_READ_MAX = 10_000;

/** @type {(query: Query, wanted?: (job: Job) => boolean) => Promise<Selection>} */
export async function selectJobs(query, wanted = () => true) {
  const jobs = [];
  let read = 0;
  for await (const job of readItems(['jobs'], { ...query, limit: 1000 })) {
    if (++read > JOBS_READ_MAX) return { jobs, complete: false };
    if (wanted(job)) jobs.push({ id: job.id, title: jobTitle(job), owner: owner(job) });
  }
  return { jobs, complete: true };
}

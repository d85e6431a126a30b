// Finds out whether a job that has succeeded lacks result files. Its state does not tell.
import { apiUrl, getBytes } from './api.js';
import { redraw, retain } from './render.js';
import { mayManage } from './session.js';
/** @import { JobDetail } from './cluster.js' */

// The scheduler reads the results to check them, so opening a page must not do that for long.
const CHECK_TIMEOUT_MS = 10_000;
const TAR_HEADER_SIZE = 512;
const MISSING_KINDS = ['missing', 'lost', 'unmatched', 'incomplete'];

/**
 * A dry run's archive has one entry, the warnings, or none.
 * @type {(id: string, signal: AbortSignal) => Promise<string[]>}
 */
async function check(id, signal) {
  const archive = await getBytes(apiUrl(['jobs', id, 'files'], { dry_run: 'true', warnings: 'true' }), signal);
  const [report] = (await archive.slice(TAR_HEADER_SIZE).text()).split('\0', 1);
  /** @type {{kind: string, message: string}[]} */
  const warnings = JSON.parse(report || '[]');
  return warnings.filter(({ kind }) => MISSING_KINDS.includes(kind)).map(({ message }) => message);
}

/** @type {(job: JobDetail) => string[]} A message for each gap that is known so far. */
export function missingFiles(job) {
  if (!job.succeeded || !job.download || !mayManage(job)) return [];
  return retain(`missing files ${job.id}`, () => {
    const request = new AbortController();
    const state = { messages: /** @type {string[]} */ ([]), close: () => request.abort() };
    check(job.id, AbortSignal.any([request.signal, AbortSignal.timeout(CHECK_TIMEOUT_MS)])).then((messages) => {
      state.messages = messages;
      redraw();
    }, () => {}); // results that cannot be read make the download fail, with the reason
    return state;
  }).messages;
}

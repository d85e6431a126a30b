// Downloading and deleting result files. Incomplete results are saved only after the user has seen what they lack.
import { apiUrl, download, getBytes, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { jobTitle } from '../lib/job.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { downloadButton } from './download-button.js';
import { toast } from './toast.js';
/** @import { ApiError } from '../lib/api.js' */
/** @import { JobDetail } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/** @typedef {{message: string, incomplete: boolean}} Warning */

const TAR_HEADER_BYTES = 512;
const WARNINGS_SHOWN_MAX = 5;

/** The last job whose results were downloaded without a check. */
let uncheckedJobId = '';

/** @param {JobDetail} job */
const filesPath = ({ id }) => ['jobs', id, 'files'];

/**
 * A page cannot tell whether the browser has stored a download, so only a deletion frees the results.
 * @type {(job: JobDetail) => Promise<void>}
 */
const downloadWhole = (job) => download(filesPath(job), { confirm: 'false' });

/**
 * Returns false if the download is refused or breaks off at once, as it does for incomplete results.
 * @type {(job: JobDetail) => Promise<boolean>}
 */
async function tryDownloadWhole(job) {
  try {
    await downloadWhole(job);
    return true;
  } catch (error) {
    if (/** @type {ApiError} */ (error).status >= 500) throw error;
    return false;
  }
}

/**
 * The archive of a dry run has no entry but witan-warnings.json, and is padded with NUL bytes.
 * @type {(job: JobDetail) => Promise<Warning[]>}
 */
async function readWarnings(job) {
  const archive = await getBytes(apiUrl(filesPath(job), { dry_run: 'true', warnings: 'true' }));
  const text = (await archive.slice(TAR_HEADER_BYTES).text()).replaceAll('\0', '');
  return text ? JSON.parse(text) : [];
}

/** @param {Warning[]} warnings */
function summarize(warnings) {
  const lines = warnings.slice(0, WARNINGS_SHOWN_MAX).map(({ message }) => message);
  if (warnings.length > lines.length) lines.push(`${number(warnings.length - lines.length)} more are not shown`);
  return lines;
}

/** @type {(job: JobDetail, losses: Warning[]) => void} */
function offerIncomplete(job, losses) {
  confirmAction({
    title: `The results of ${jobTitle(job)} are incomplete`,
    text: 'You can download the files that exist. In the archive, witan-warnings.json lists what is missing.',
    fields: h('ul', { class: 'dialog-list', 'aria-label': 'What is missing' },
      summarize(losses).map((line) => h('li', {}, line))),
    label: 'Download the rest',
    submit: () => download(filesPath(job), { warnings: 'true', confirm: 'false' }),
  });
}

/**
 * The check costs as much as a download. A job that has succeeded does not wait for it, because its download
 * breaks off if something is missing after all. With one archive, the check could only say why that happened,
 * so it is left until the user tries again.
 * @type {(job: JobDetail) => Promise<void>}
 */
async function downloadResults(job) {
  const page = location.hash;
  const hasStarted = Boolean(job.succeeded) && job.id !== uncheckedJobId && await tryDownloadWhole(job);
  if (hasStarted && !job.array && job.step_count === 1) {
    uncheckedJobId = job.id;
    return;
  }
  const warnings = await readWarnings(job);
  const losses = warnings.filter(({ incomplete }) => incomplete);
  if (losses.length === 0) {
    if (!hasStarted) await downloadWhole(job);
    if (warnings.length > 0) toast('warn', summarize(warnings).join('; '));
  } else if (location.hash === page) {
    offerIncomplete(job, losses);
  } else {
    toast('bad', `The results of ${jobTitle(job)} are incomplete: ${losses[0].message}`);
  }
}

/** @type {(job: JobDetail) => View} */
export function fileActions(job) {
  return [
    downloadButton('Download files', job.id, () => downloadResults(job)),
    button('Delete files', () => confirmAction({
      title: `Delete the result files of ${jobTitle(job)}?`,
      text: 'This frees their part of the quota. They cannot be downloaded again.',
      label: 'Delete results',
      danger: true,
      submit: async () => {
        await send('DELETE', filesPath(job));
        toast('ok', 'The result files are deleted');
      },
    }), { kind: 'danger' }),
  ];
}

// The live output of a job. It follows the end unless the reader has scrolled up or selected text.
import { apiUrl, getBytes, readEvents, saveBlob } from '../lib/api.js';
import { h, hasSelection } from '../lib/dom.js';
import { capitalize } from '../lib/format.js';
import { ENDED } from '../lib/job.js';
import { describeGap, OutputStream } from '../lib/output-stream.js';
import { redraw, retain } from '../lib/render.js';
import { currentRoute } from '../lib/router.js';
import { mayManage } from '../lib/session.js';
import { button } from './button.js';
import { downloadButton } from './download-button.js';
import { choiceFilter } from './filters.js';
import { card, emptyState } from './layout.js';
import { badge } from './status.js';
/** @import { JobDetail, Step } from '../lib/cluster.js' */
/** @import { Query } from '../lib/router.js' */
/** @import { View } from '../lib/dom.js' */
/** @typedef {{following: boolean, top: number, chunks: OutputStream['chunks'], truncated: boolean}} Scroll */

const ATTEMPTS_LISTED = 100;

/** @type {(output: OutputStream, scroll: Scroll) => View} */
function terminal(output, scroll) {
  const shown = document.querySelector('.output');
  if (shown && scroll.chunks.length > 0 && hasSelection(shown)) scroll.following = false;
  // Text that is being read must not be dropped. Once it would be, stop updating.
  if (scroll.following || output.chunks[0] === scroll.chunks[0]) {
    scroll.chunks = [...output.chunks];
    scroll.truncated = output.truncated;
  }
  const { chunks, truncated } = scroll;
  /** @param {{target: Element}} event */
  function onscroll({ target }) {
    const atEnd = target.scrollHeight - target.scrollTop - target.clientHeight < 8;
    if (atEnd || target.scrollTop < scroll.top) scroll.following = atEnd && !hasSelection(target);
    scroll.top = target.scrollTop;
    redraw();
  }
  /** @param {Element} element */
  function rendered(element) {
    if (scroll.following) element.scrollTop = element.scrollHeight;
    scroll.top = element.scrollTop;
  }
  return h('pre',
    { class: 'output', tabindex: 0, role: 'group', 'aria-label': 'Output text', onscroll, rendered },
    truncated && h('span', { class: 'note' }, 'Earlier output is not shown. Download it to see all.'),
    chunks.length === 0 &&
      h('span', { class: 'note' }, output.state === 'ended' ? 'No output.' : 'Waiting for output…'),
    chunks.map(({ key, kind, text }) => h('span', { key, class: kind }, text)));
}

/**
 * A stream ends with its job, so each retry needs a new one. `round` counts them.
 * @param {JobDetail} job
 */
function restarts(job) {
  const seen = retain(`restarts ${job.id}`, () => ({ round: 0, attempt: job.attempt, ended: false }));
  if (seen.ended && job.attempt !== seen.attempt) seen.round++;
  seen.attempt = job.attempt;
  return seen;
}

/**
 * Attempts are numbered across steps, so there has been a retry if they outnumber the started steps.
 * @type {(job: JobDetail, steps: Step[]) => View}
 */
function attemptFilter(job, steps) {
  const last = Math.max(job.attempt ?? 0, ...steps.map(({ attempt }) => attempt ?? 0));
  const started = job.step_count > 1 ? steps.filter(({ attempt }) => attempt).length : 1;
  const chosen = Number(currentRoute().query.attempt);
  const recent = Array.from({ length: Math.min(last, ATTEMPTS_LISTED) }, (_, age) => last - age);
  /** @type {[string, string][]} */
  const choices = [...new Set([...recent, chosen || 1, 1])].map((number) => [String(number), `Attempt ${number}`]);
  return (chosen > 0 || (started > 0 && last > started)) &&
    choiceFilter('attempt', 'Attempt', [['', 'Latest attempt'], ...choices], { step: null });
}

/** @type {(job: JobDetail, steps: Step[]) => View} */
function sourceFilters(job, steps) {
  /** @type {[string, string][]} */
  const choices = steps.map(({ step, name }) => [String(step), name ?? `Step ${step}`]);
  return [
    steps.length > 1 && choiceFilter('step', 'Step', [['', 'Latest step'], ...choices], { attempt: null }),
    attemptFilter(job, steps),
    choiceFilter('stream', 'Stream',
      [['', 'Both streams'], ['stdout', 'stdout'], ['stderr', 'stderr']]),
  ];
}

/**
 * What remains of the output, with a line in place of each gap.
 * @type {(id: string, query: Query) => Promise<{content: Blob, reason: string}>}
 */
async function readRemainder(id, query) {
  const url = apiUrl(['jobs', id, 'output', 'stream'], { ...query, follow: 'false' });
  const parts = [];
  let reason = '';
  for await (const { name, data } of readEvents(url, new AbortController().signal)) {
    if (name === 'output') {
      parts.push(data.base64 ? Uint8Array.from(atob(data.base64), (byte) => byte.charCodeAt(0)) : data.text);
    } else if (name === 'gap') {
      parts.push(`\nwitan: … ${describeGap(data)} …\n`);
      if (!data.trimmed) reason ||= data.reason;
    } else if (name === 'failure') {
      throw new Error(data.error.message);
    } else if (name === 'end') {
      return { content: new Blob(parts), reason };
    }
  }
  throw new Error('The response was incomplete');
}

/**
 * If a part is missing, the plain transfer breaks off, and the browser drops what it had.
 * @type {(job: JobDetail, url: string, query: Query) => Promise<void>}
 */
async function downloadOutput({ id }, url, query) {
  const { content, reason } = await getBytes(url).then((whole) => ({ content: whole, reason: '' }), (error) => {
    if (error.status !== 0) throw error;
    return readRemainder(id, query);
  });
  saveBlob(content, reason ? `${id}.incomplete.log` : `${id}.log`);
  if (reason) throw new Error(`Cannot download the whole output: ${reason}. The saved file has what remains.`);
}

/** @type {(job: JobDetail, steps: Step[]) => View} */
export function jobOutput(job, steps) {
  const title = 'Output';
  if (!mayManage(job)) {
    return card({ title },
      emptyState('The output is private', 'Only the job’s owner or an admin can read it.'));
  }
  if (!job.attempt) {
    return card({ title }, emptyState('No output',
      ENDED.includes(job.state) ? 'The job never started.' : 'The job has not started yet.'));
  }
  const { stream, step, attempt } = currentRoute().query;
  const url = apiUrl(['jobs', job.id, 'output'], { stream, step, attempt });
  const seen = restarts(job);
  const output = retain(`${url} ${seen.round}`, () => new OutputStream(job.id, { stream, step, attempt }));
  const scroll = retain(`scroll ${url} ${seen.round}`,
    () => ({ following: true, top: 0, chunks: [], truncated: false }));
  const text = terminal(output, scroll);
  seen.ended = output.state === 'ended';
  const tools = [
    !seen.ended && badge(output.state),
    !scroll.following && button('Jump to end', () => {
      getSelection()?.removeAllRanges();
      scroll.following = true;
      redraw();
    }),
    output.error && button('Reload', () => { seen.round++; redraw(); }),
    sourceFilters(job, steps),
    downloadButton('Download', url, () => downloadOutput(job, url, { stream, step, attempt })),
  ];
  return card({ title, tools },
    output.error && h('p', { class: 'stale-note bad' }, capitalize(output.error)),
    text);
}

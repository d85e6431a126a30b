// Arranges attempts and reservations for the chart of workers against time. Nothing here touches the document.
import { shortId } from './format.js';
/** @import { Activity, Worker } from './cluster.js' */
/** @import { Outage } from './outages.js' */

/**
 * Times are in milliseconds. A span's `end` is Infinity if it is unknown.
 * @typedef {{key: string, source: Activity, start: number, end: number}} Span
 * @typedef {{id: string, name: string, slots: number, removed: boolean, spans: Span[], outages: Outage[]}} Track
 * @typedef {{start: number, now: number, end: number}} Period
 */

export const ROWS_MAX = 32;
const GROUP_MIN = 10;
const SIZED_LANES_MAX = 32;
const START_DELAY_MS = 2000; // the plan counts from a job's assignment, and its timeout from its start
/** The colours are numbered from 0. Further owners share the colour with this number. */
export const COLOURS = 8;
const FAILURES = ['exit_code', 'signal', 'timeout', 'out_of_memory', 'check_failed', 'lost'];

/** @param {Span} span */
export const hasFailed = ({ source }) => FAILURES.includes(source.cause ?? '');

/**
 * One track for each worker, including those that have been removed since they ran something.
 * @type {(workers: Worker[], activity: Activity[], outagesOf: (worker: Worker) => Outage[]) => Track[]}
 */
export function makeTracks(workers, activity, outagesOf) {
  /** @type {Map<string, Track>} */
  const tracks = new Map();
  for (const worker of workers) {
    const { id, name, slots_total: slots } = worker;
    tracks.set(id, { id, name, slots, removed: false, spans: [], outages: outagesOf(worker) });
  }
  // An attempt that ended between two pages is listed twice. The later row replaces the earlier.
  /** @type {Map<string, Span>} */
  const spans = new Map();
  for (const source of activity) {
    const key = `${source.job_id} ${source.worker_id} ${source.step} ${source.attempt ?? `reserved ${spans.size}`}`;
    const end = source.end_at ? Date.parse(source.end_at) : Infinity;
    spans.set(key, { key, source, start: Date.parse(source.start_at), end });
  }
  for (const span of spans.values()) {
    const id = span.source.worker_id;
    if (!tracks.has(id)) {
      tracks.set(id, { id, name: `removed ${shortId(id)}`, slots: 0, removed: true, spans: [], outages: [] });
    }
    tracks.get(id)?.spans.push(span);
  }
  return [...tracks.values()];
}

/**
 * An attempt can run past its timeout, while it is being stopped.
 * @type {(span: Span, now: number) => number}
 */
export const endOf = ({ source, end }, now) => (source.state === 'running' ? Math.max(end, now) : end);

/** @type {(track: Track, period: Period) => Span[]} */
export const spansIn = ({ spans }, { start, now, end }) =>
  spans.filter((span) => span.start <= end && endOf(span, now) >= start);

/**
 * Divide the tracks, in their order, into at most ROWS_MAX rows.
 * @param {Track[]} tracks
 */
export function groupTracks(tracks) {
  const size = tracks.length <= ROWS_MAX ? 1 : Math.max(GROUP_MIN, Math.ceil(tracks.length / ROWS_MAX));
  return Array.from({ length: Math.ceil(tracks.length / size) }, (_, row) =>
    tracks.slice(row * size, (row + 1) * size));
}

/**
 * The lane of the job that a reservation waits for: one that times out about then, or else one without a timeout,
 * whose end the plan has estimated.
 * @type {(freeAt: number[], start: number) => number}
 */
function laneToFollow(freeAt, start) {
  const earliest = Math.min(...freeAt);
  const isEstimate = earliest > start + START_DELAY_MS && freeAt.includes(Infinity);
  return freeAt.indexOf(isEstimate ? Infinity : earliest);
}

/**
 * How many lanes stand for a whole worker, when a job takes more than one.
 * @param {number} slots
 */
export const lanesOfWorker = (slots) => Math.min(slots, SIZED_LANES_MAX);

/**
 * A span is as thick as its part of the worker. Lanes are rounded down, after allowing for the percent's rounding.
 * @type {(span: Span, slots: number) => number}
 */
export const thicknessOf = ({ source }, slots) =>
  Math.max(1, Math.floor(lanesOfWorker(slots) * ((source.worker_percent ?? 0) + 0.5) / 100));

/**
 * Put each span into the first lanes in which it overlaps no attempt, and list it in the topmost of them.
 * A reservation gets no lane beyond the worker's: the plan then counts on a job to end.
 * @type {(spans: Span[], slots: number, now: number) => Span[][]}
 */
export function packLanes(spans, slots, now) {
  /** @type {Span[][]} */
  const lanes = [];
  /** @type {number[]} */
  const freeAt = [];
  for (const span of [...spans].sort((a, b) => a.start - b.start || endOf(a, now) - endOf(b, now))) {
    const thickness = thicknessOf(span, slots);
    const limit = Math.max(lanes.length, thickness > 1 ? lanesOfWorker(slots) : slots);
    let top = 0;
    for (let lane = 0; lane < top + thickness; lane++) {
      if (lane < freeAt.length && freeAt[lane] > span.start) top = lane + 1;
    }
    if (span.source.state === 'reserved' && top + thickness > limit && lanes.length > 0) {
      top = Math.min(laneToFollow(freeAt, span.start), limit - thickness);
    }
    while (lanes.length < top + thickness) {
      lanes.push([]);
      freeAt.push(-Infinity);
    }
    lanes[top].push(span);
    freeAt.fill(endOf(span, now), top, top + thickness);
  }
  return lanes;
}

/**
 * The average weight of the intervals in each of `count` equal parts of the period. The default weight is 1.
 * @type {(intervals: {start: number, end: number, weight?: number}[], period: Period, count: number) => number[]}
 */
export function occupancy(intervals, period, count) {
  const changes = new Float64Array(count + 2);
  /** @type {(time: number, change: number) => void} */
  function changeAt(time, change) {
    const position = count * Math.max(0, Math.min(1, (time - period.start) / (period.end - period.start)));
    const part = Math.floor(position);
    changes[part] += change * (part + 1 - position);
    changes[part + 1] += change * (position - part);
  }
  for (const { start, end, weight = 1 } of intervals) {
    changeAt(start, weight);
    changeAt(end, -weight);
  }
  let level = 0;
  return Array.from({ length: count }, (_, part) => {
    level += changes[part];
    return level;
  });
}

/**
 * Update the owners' colours. An owner keeps a colour while it is in the chart, and the busiest gets a free one first.
 * @type {(colours: Map<string, number>, spans: Span[]) => void}
 */
export function assignColours(colours, spans) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { source } of spans) counts.set(source.owner, (counts.get(source.owner) ?? 0) + 1);
  for (const [owner, colour] of colours) {
    if (!counts.has(owner) || colour === COLOURS) colours.delete(owner);
  }
  const taken = new Set(colours.values());
  const free = Array.from({ length: COLOURS }, (_, colour) => colour).filter((colour) => !taken.has(colour));
  for (const [owner] of [...counts].sort((a, b) => b[1] - a[1])) {
    if (!colours.has(owner)) colours.set(owner, free.shift() ?? COLOURS);
  }
}

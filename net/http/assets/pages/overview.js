// The cluster at a glance: problems, capacity, queue depth, throughput and recent activity.
import { chart } from '../components/chart.js';
import { choiceFilter } from '../components/filters.js';
import { jobTable, runLink } from '../components/job-table.js';
import { card, emptyState, loaded, pageHeader, split } from '../components/layout.js';
import { problemCard } from '../components/problems.js';
import { timeline } from '../components/timeline.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, number, plural } from '../lib/format.js';
import { href } from '../lib/router.js';
/** @import { Sample, Stats } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Resource } from '../lib/live.js' */
/** @import { Route } from '../lib/router.js' */

const RECENT_COUNT = 6;

/**
 * @template T
 * @param {string} title
 * @param {string} target
 * @param {Resource<T>} resource
 * @param {(data: T) => [value: string, detail: string]} describe
 */
function tile(title, target, { data, error, stale }, describe) {
  const [value, detail] = data ? describe(data) : ['–', error ? 'Unavailable' : 'Loading…'];
  return h('a', { class: 'card tile', href: target },
    h('span', { class: 'muted' }, title, stale && ' (stale)'),
    h('strong', { class: stale && 'muted' }, value),
    h('small', {}, detail));
}

function tiles() {
  const stats = cluster.stats();
  return h('div', { class: 'tiles' },
    tile('Director', href('director'), cluster.status(), ({ director, state, schedulers }) =>
      [director ?? 'None', `${capitalize(state ?? 'unknown')} · ${plural(schedulers, 'scheduler')}`]),
    tile('Workers', href('workers'), stats, ({ workers, workers_connected: connected }) =>
      [`${number(connected)} / ${number(workers)}`,
        connected < workers ? `${number(workers - connected)} not connected` : 'Connected']),
    tile('Running', href('jobs', '', { state: 'running' }), stats, (data) =>
      [number(data.running), `${number(data.slots_used)} of ${plural(data.slots_total, 'slot')} in use`]),
    tile('Waiting', href('jobs', '', { state: 'waiting' }), stats, ({ waiting, queued }) =>
      [number(waiting), `${number(queued)} in the queue`]));
}

/** @param {Sample[]} samples */
const timesOf = (samples) => samples.map((sample) => Date.parse(sample.time));

/** @type {(stats: Stats, minutes: number) => View} */
function queueChart({ history, interval_ms: intervalMs }, minutes) {
  const samples = history.slice(-minutes * 60_000 / intervalMs);
  return chart('Queue depth', timesOf(samples), [
    { title: 'Queued', tone: 'warn', values: samples.map((sample) => sample.queued) },
    { title: 'Running', tone: 'info', values: samples.map((sample) => sample.running) },
  ]);
}

/**
 * Each point is the total of the minute before it.
 * @type {(stats: Stats, minutes: number) => View}
 */
function throughputChart({ history, interval_ms: intervalMs }, minutes) {
  const complete = history.slice(0, -1);
  const perMinute = 60_000 / intervalMs;
  /** @param {'succeeded' | 'failed'} outcome */
  const totals = (outcome) => complete
    .map((_, index) => complete.slice(Math.max(0, index + 1 - perMinute), index + 1)
      .reduce((sum, sample) => sum + sample[outcome], 0))
    .slice(-minutes * perMinute);
  return chart('Throughput', timesOf(history.slice(1).slice(-minutes * perMinute)), [
    { title: 'Succeeded', tone: 'ok', values: totals('succeeded') },
    { title: 'Failed', tone: 'bad', values: totals('failed') },
  ]);
}

/** @param {Route} route */
export function overviewPage({ query }) {
  const minutes = Number(query.minutes) || 15;
  const range = choiceFilter('minutes', 'Chart range',
    [['5', 'Last 5 minutes'], ['', 'Last 15 minutes'], ['60', 'Last hour']]);
  const empty = emptyState('No jobs yet', ['Try ', h('code', {}, 'witan run -- hostname')]);
  return [
    pageHeader('Overview', { actions: [range, runLink()] }),
    problemCard(),
    tiles(),
    h('div', { class: 'halves' },
      card({ title: 'Queue depth', tools: h('small', {}, 'jobs') },
        loaded(cluster.stats(), (stats) => queueChart(stats, minutes))),
      card({ title: 'Throughput', tools: h('small', {}, 'jobs per minute') },
        loaded(cluster.stats(), (stats) => throughputChart(stats, minutes)))),
    split(
      card({ title: 'Recent jobs', tools: h('a', { href: href('jobs') }, 'All jobs') },
        loaded(cluster.jobs({ limit: RECENT_COUNT }),
          ({ items }) => jobTable(items, { empty, compact: true }))),
      card({ title: 'Recent events', tools: h('a', { href: href('members') }, 'Timeline') },
        loaded(cluster.events(), ({ items }) => timeline(items, RECENT_COUNT + 1)))),
  ];
}

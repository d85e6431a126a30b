// Usage totals by day, owner or worker. Days are in UTC, as the cluster counts them.
import { button } from '../components/button.js';
import { chart } from '../components/chart.js';
import { choiceFilter, dateFilter, filterBar, textFilter } from '../components/filters.js';
import { card, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { meter } from '../components/status.js';
import { paged, table } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { saveCsv } from '../lib/csv.js';
import { h } from '../lib/dom.js';
import { capitalize, number } from '../lib/format.js';
/** @import { Usage } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

/**
 * @typedef {'day' | 'owner' | 'worker'} Grouping
 * @typedef {{column: string, title: string, unit?: string, of: (row: Usage) => number}} Measure
 * @typedef {{since: number, until: number}} Period
 */

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const GIB_HOUR_MIB_S = 1024 * 3600;
const DEFAULT_DAYS = 30;
const CHART_DAYS_MAX = 3660;
const BARS_MAX = 12;

/** @type {Measure[]} The columns of `witan usage -o csv`. Those with a unit are in hours of it. */
const MEASURES = [
  { column: 'jobs', title: 'Jobs', of: (row) => row.jobs },
  { column: 'attempts', title: 'Attempts', of: (row) => row.attempts },
  { column: 'wait_h', title: 'Waiting time', unit: '', of: (row) => row.wait_ms / HOUR_MS },
  { column: 'run_h', title: 'Run time', unit: '', of: (row) => row.run_ms / HOUR_MS },
  { column: 'reserved_cpu_h', title: 'CPU reserved', unit: 'core-', of: (row) => row.reserved_cpu_ms / HOUR_MS },
  { column: 'used_cpu_h', title: 'CPU used', unit: 'core-', of: (row) => row.used_cpu_ms / HOUR_MS },
  {
    column: 'reserved_gib_h',
    title: 'Memory reserved',
    unit: 'GiB-',
    of: (row) => row.reserved_memory_mib_s / GIB_HOUR_MIB_S,
  },
  { column: 'used_gib_h', title: 'Peak memory', unit: 'GiB-', of: (row) => row.used_memory_mib_s / GIB_HOUR_MIB_S },
  { column: 'reserved_gpu_h', title: 'GPUs reserved', unit: 'GPU-', of: (row) => row.reserved_gpu_ms / HOUR_MS },
];
const TOTALS = ['jobs', 'wait_h', 'run_h', 'used_cpu_h'];

/** @param {number} time */
const dayText = (time) => new Date(time).toJSON().slice(0, 10);
/** @type {(rows: Usage[], of: Measure['of']) => number} */
const sum = (rows, of) => rows.reduce((total, row) => total + of(row), 0);
const tomorrow = () => (Math.floor(cluster.now() / DAY_MS) + 1) * DAY_MS;

/** @type {(query: Route['query']) => Period} */
function chosenPeriod({ days, from = '', to = '' }) {
  if (days === 'dates') return { since: Date.parse(from) || 0, until: Date.parse(to) + DAY_MS || tomorrow() };
  const count = Math.min(CHART_DAYS_MAX, Math.max(1, parseInt(days ?? '', 10) || DEFAULT_DAYS));
  return { since: days === 'all' ? 0 : tomorrow() - count * DAY_MS, until: tomorrow() };
}

/**
 * Change hours to minutes or seconds where they would round to nothing.
 * @type {(measure: Measure, rows: Usage[]) => Measure}
 */
function readable(measure, rows) {
  if (measure.unit === undefined) return measure;
  const peak = rows.reduce((most, row) => Math.max(most, measure.of(row)), 0);
  const power = peak === 0 ? 0 : [0, 1].find((step) => peak * 60 ** step >= 2) ?? 2;
  const unit = measure.unit + ['hours', 'minutes', 'seconds'][power];
  return { ...measure, unit, of: (row) => measure.of(row) * 60 ** power };
}

/** @type {(row: Usage, by: Grouping) => string} */
function rowName(row, by) {
  return by === 'day' && row.days > 1 ? `${row.day?.slice(0, 7)} (month)` : row[by] ?? `No ${by} recorded`;
}

/** @param {Usage[]} rows */
function totals(rows) {
  return h('div', { class: 'tiles' }, MEASURES.filter(({ column }) => TOTALS.includes(column)).map((measure) => {
    const { title, unit, of } = readable(measure, rows);
    return h('div', { class: 'card tile' }, h('span', { class: 'muted' }, title),
      h('strong', {}, number(sum(rows, of))), h('small', {}, unit ?? 'that have run'));
  }));
}

/**
 * Days without usage have no row. An old row covers a month, and is spread evenly over it.
 * @type {(rows: Usage[], measure: Measure, period: Period) => View}
 */
function dayChart(rows, { title, of }, { since, until }) {
  const end = Math.min(until, tomorrow());
  const first = Math.max(since || Date.parse(rows[0].day ?? ''), end - CHART_DAYS_MAX * DAY_MS);
  const count = (end - first) / DAY_MS;
  if (count < 2) return bars(rows, 'day', of);
  const values = Array.from({ length: count }, () => 0);
  for (const row of rows) {
    const start = (Date.parse(row.day ?? '') - first) / DAY_MS;
    for (let day = Math.max(0, start); day < Math.min(count, start + row.days); day++) {
      values[day] += of(row) / row.days;
    }
  }
  return chart(`${title} by day`, values.map((_, day) => first + day * DAY_MS),
    [{ title, tone: 'info', values }], dayText);
}

/** @type {(rows: Usage[], by: Grouping, of: Measure['of']) => View} `rows` has the largest first. */
function bars(rows, by, of) {
  const shown = rows.slice(0, BARS_MAX).map((row) => ({ name: rowName(row, by), value: of(row) }));
  const rest = rows.slice(BARS_MAX);
  if (rest.length > 0) shown.push({ name: `${number(rest.length)} more`, value: sum(rest, of) });
  const peak = Math.max(...shown.map(({ value }) => value));
  return h('div', { class: 'bars card-body' }, shown.map(({ name, value }) =>
    [h('span', { title: name }, name), meter(peak, { info: value }), h('strong', {}, number(value))]));
}

/** @type {(rows: Usage[], by: Grouping, measure: Measure) => View} */
function usageTable(rows, by, { column, title, of }) {
  const total = sum(rows, of);
  return paged(rows, (page) => table(page, {
    label: 'Usage',
    key: (row) => rowName(row, by),
    columns: [
      [capitalize(by), (row) => h('strong', {}, rowName(row, by))],
      [title, (row) => number(of(row))],
      ['Share', (row) => total > 0 && `${number(100 * of(row) / total)}%`],
      column !== 'jobs' && ['Jobs', (row) => number(row.jobs)],
    ],
  }));
}

/** @type {(rows: Usage[], by: Grouping) => void} */
function download(rows, by) {
  /** @param {Usage} row */
  const names = (row) => (by === 'day' ? [new Date(row.day ?? ''), row.days] : [row[by]]);
  saveCsv(`usage-by-${by}.csv`, [...(by === 'day' ? ['day', 'days'] : [by]), ...MEASURES.map(({ column }) => column)],
    rows.map((row) => [...names(row), ...MEASURES.map(({ of }) => Number(of(row).toFixed(6)))]));
}

/** @type {(rows: Usage[], by: Grouping, chosen: Measure, period: Period) => View} */
function report(rows, by, chosen, period) {
  if (rows.length === 0) {
    return card({}, emptyState('No usage in this period', 'An attempt is counted when it ends.'));
  }
  const measure = readable(chosen, rows);
  const ordered = by === 'day' ? rows.toReversed() : rows.toSorted((a, b) => chosen.of(b) - chosen.of(a));
  const tools = h('small', {}, measure.unit && `in ${measure.unit}`);
  return h('div', { class: 'stack' },
    totals(rows),
    h('div', { class: 'halves top' },
      card({ title: `${measure.title} by ${by}`, tools },
        by === 'day' ? dayChart(rows, measure, period) : bars(ordered, by, measure.of)),
      card({ title: 'Figures', tools }, usageTable(ordered, by, measure))));
}

/** @param {Route} route */
export function usagePage({ query }) {
  const by = query.by === 'owner' || query.by === 'worker' ? query.by : 'day';
  const measure = MEASURES.find(({ column }) => column === (query.measure ?? 'run_h')) ?? MEASURES[0];
  const period = chosenPeriod(query);
  const usage = cluster.usage(by, {
    since: period.since > 0 && new Date(period.since).toJSON(),
    until: new Date(period.until).toJSON(),
    owner: query.owner?.trim(),
    worker: query.worker?.trim(),
  });
  const rows = usage.loadedUrl === usage.url && usage.data?.items;
  return [
    pageHeader('Usage', {
      subtitle: 'Attempts that have ended, by day in UTC',
      actions: button('Download CSV', () => download(rows || [], by),
        { disabledReason: !rows && 'The figures have not loaded' }),
    }),
    tabs('Grouping', 'by', { 'By day': '', 'By owner': 'owner', 'By worker': 'worker' }),
    card({}, filterBar(
      choiceFilter('measure', 'Measure',
        MEASURES.map(({ column, title }) => [column === 'run_h' ? '' : column, title])),
      choiceFilter('days', 'Period', [['7', 'Last 7 days'], ['', 'Last 30 days'], ['90', 'Last 90 days'],
        ['365', 'Last year'], ['all', 'All time'], ['dates', 'Choose dates']], { from: null, to: null }),
      query.days === 'dates' && [dateFilter('from', 'First day'), dateFilter('to', 'Last day')],
      textFilter('owner', 'Owner'), textFilter('worker', 'Worker'))),
    loaded(usage, ({ items }) => report(items, by, measure, period)),
  ];
}

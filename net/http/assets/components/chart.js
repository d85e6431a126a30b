// A time series chart. The legend shows the values under the pointer or the arrow keys' cursor.
import { h } from '../lib/dom.js';
import { clockTime, number } from '../lib/format.js';
import { redraw, retain } from '../lib/render.js';
/** @import { Props, View } from '../lib/dom.js' */

/**
 * @typedef {{title: string, tone: string, values: number[]}} Series
 * @typedef {{width: number, cursor: number | null}} ChartState
 */

const PLOT = { left: 48, right: 18, top: 14, bottom: 160 };
const DIVISIONS = 4;
const compact = new Intl.NumberFormat('en', { notation: 'compact' });

/**
 * The smallest round distance between grid lines that leaves room for the peak.
 * @param {number} peak
 */
function gridStep(peak) {
  const least = Math.max(1, peak / DIVISIONS);
  const magnitude = 10 ** Math.floor(Math.log10(least));
  return magnitude * ([1, 2, 3, 5].find((factor) => factor * magnitude >= least) ?? 10);
}

/** @type {(state: ChartState, last: number) => Props} */
function interaction(state, last) {
  /** @param {number | null} index */
  function move(index) {
    state.cursor = index === null ? null : Math.max(0, Math.min(last, Math.round(index)));
    redraw();
  }
  return {
    tabindex: 0,
    onblur: () => move(null),
    onpointerleave: () => move(null),
    onpointermove: (/** @type {PointerEvent} */ { offsetX }) =>
      move(last * (offsetX - PLOT.left) / (state.width - PLOT.left - PLOT.right)),
    onkeydown: (/** @type {KeyboardEvent} */ { key }) => {
      if (key === 'ArrowLeft') move((state.cursor ?? last) - 1);
      if (key === 'ArrowRight') move((state.cursor ?? last) + 1);
    },
    rendered: (/** @type {Element} */ svg) => {
      if (svg.clientWidth !== state.width) redraw();
      state.width = svg.clientWidth;
    },
  };
}

/** @type {(state: ChartState, times: number[], series: Series[], timeText: (time: number) => string) => View} */
function plot({ width, cursor }, times, series, timeText) {
  const last = times.length - 1;
  const step = gridStep(Math.max(...series.flatMap(({ values }) => values)));
  /** @param {number} index */
  const x = (index) => PLOT.left + (width - PLOT.left - PLOT.right) * index / last;
  /** @param {number} value */
  const y = (value) => PLOT.bottom - (PLOT.bottom - PLOT.top) * value / (step * DIVISIONS);
  return [
    Array.from({ length: DIVISIONS + 1 }, (_, line) => line * step).map((value) => [
      h('line', { x1: x(0), x2: x(last), y1: y(value), y2: y(value) }),
      h('text', { x: x(0) - 10, y: y(value) + 4, 'text-anchor': 'end' }, compact.format(value)),
    ]),
    ['start', 'middle', 'end'].map((anchor, half) =>
      h('text', { x: x(last * half / 2), y: PLOT.bottom + 19, 'text-anchor': anchor },
        timeText(times[0] + (times[last] - times[0]) * half / 2))),
    series.toReversed().map(({ tone, values }) => {
      const points = values.map((value, index) => `${x(index)},${y(value)}`).join(' ');
      return h('g', { class: tone },
        h('polygon', { points: `${x(0)},${y(0)} ${points} ${x(last)},${y(0)}` }),
        h('polyline', { points }));
    }),
    cursor !== null &&
      h('line', { class: 'cursor', x1: x(cursor), x2: x(cursor), y1: PLOT.top, y2: PLOT.bottom }),
  ];
}

/**
 * `times` are evenly spaced.
 * @type {(label: string, times: number[], series: Series[], timeText?: (time: number) => string) => View}
 */
export function chart(label, times, series, timeText = clockTime) {
  if (times.length < 2) return h('p', { class: 'empty muted' }, 'Collecting the first samples…');
  /** @type {ChartState} */
  const state = retain(`chart ${label}`, () => ({ width: 500, cursor: null }));
  const last = times.length - 1;
  const index = Math.min(state.cursor ?? last, last);
  const peaks = series.map(({ title, values }) =>
    `${title} peaked at ${number(Math.max(...values))}.`);
  return [
    h('div', { class: 'legend row' },
      series.map(({ title, tone, values }) =>
        h('span', { class: `dot ${tone}` }, `${title} `, h('strong', {}, number(values[index])))),
      h('small', { class: 'push' }, state.cursor !== null && timeText(times[index]))),
    h('svg', {
      class: 'chart',
      role: 'img',
      'aria-label': `${label}. ${peaks.join(' ')}`,
      ...interaction(state, last),
    }, plot(state, times, series, timeText)),
  ];
}

// Small indicators: badges, notices, meters and times.
import { now } from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, dateTime, relative } from '../lib/format.js';
import { icon } from './icon.js';
/** @import { View } from '../lib/dom.js' */

const STATES_BY_TONE = Object.entries({
  ok: ['ok', 'healthy', 'alive', 'connected', 'succeeded', 'active', 'coupled', 'switched-over'],
  info: ['executing', 'director', 'streaming', 'running'],
  warn: ['degraded', 'suspect', 'draining', 'queued', 'unknown', 'stopping', 'aborting',
    'cancelling', 'uncoupled', 'failed-over', 'held', 'reconnecting', 'warning', 'needs attention'],
  bad: ['unavailable', 'dead', 'disconnected', 'incompatible', 'unhealthy', 'failed', 'failing',
    'aborted', 'no-director', 'no-quorum', 'loss-unconfirmed', 'fault', 'killed', 'timed out', 'out of memory',
    'check failed', 'lost', 'critical', 'error'],
});

/** @param {string} state */
export function badge(state) {
  const tone = STATES_BY_TONE.find(([, states]) => states.includes(state))?.[0] ?? 'neutral';
  return h('span', { class: `badge ${tone}` }, capitalize(state));
}

/** @type {(tone: 'ok' | 'info' | 'warn' | 'bad', ...content: View[]) => View} */
export function notice(tone, ...content) {
  return h('div', { class: `notice ${tone}` }, icon(tone), h('p', {}, content));
}

/**
 * A stacked bar. It is decorative, so show the numbers too. It is drawn in percent, because browsers
 * clamp SVG coordinates far below a size in bytes.
 * @type {(total: number, countsByTone: Record<string, number>) => View}
 */
export function meter(total, countsByTone) {
  let end = 0;
  return h('svg', {
    class: 'meter',
    viewBox: '0 0 100 1',
    preserveAspectRatio: 'none',
    'aria-hidden': 'true',
  }, Object.entries(countsByTone).map(([tone, count]) => {
    const width = 100 * count / (total || 1);
    end += width;
    return h('rect', { class: tone, x: end - width, width, height: 1 });
  }));
}

/** @param {{slots_used: number, slots_total: number}} worker */
export function slotUsage({ slots_used: used, slots_total: total }) {
  return h('span', { class: 'usage' }, meter(total, { info: used }), `${used} / ${total}`);
}

/** @param {string | null} time */
export function relativeTime(time) {
  return time &&
    h('time', { datetime: time, title: dateTime(time) }, relative(now() - Date.parse(time)));
}

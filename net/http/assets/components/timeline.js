// Joins, failures and changes of director, newest first.
import { h } from '../lib/dom.js';
import { emptyState } from './layout.js';
import { relativeTime } from './status.js';
/** @import { ClusterEvent } from '../lib/cluster.js' */

/** @type {Record<string, [tone: string, text: string] | undefined>} */
const KINDS = {
  started: ['ok', 'started'],
  joined: ['ok', 'joined'],
  restarted: ['warn', 'restarted'],
  updated: ['neutral', 'changed its labels or zone'],
  failed: ['bad', 'failed'],
  director: ['info', 'became director'],
  state: ['neutral', 'Director state changed'],
  event: ['neutral', 'sent an event'],
};

/** @param {ClusterEvent} event */
function entry({ id, kind, node, detail, address, time }) {
  const [tone, text] = KINDS[kind] ?? ['neutral', kind];
  const note = kind === 'state' ? detail?.replace(/^from=(.+) to=/, '$1 → ') : detail;
  return h('li', { key: id, class: tone, linger: true },
    h('p', {}, node && [h('strong', {}, node), ' '], text, h('small', {}, note ?? address)),
    h('small', {}, relativeTime(time)));
}

/**
 * @param {ClusterEvent[]} events oldest first
 * @param {number} limit
 */
export function timeline(events, limit) {
  if (events.length === 0) return emptyState('No events');
  return h('ol', { class: 'timeline' }, events.slice(-limit).reverse().map(entry));
}

// The measured CPU and memory use of workers' machines.
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { meter } from './status.js';
/** @import { Worker } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

const HIGH_PERCENT = 90;

/** @type {(worker: Worker, measure: 'cpu_percent' | 'memory_percent') => View} */
export function workerLoad(worker, measure) {
  const { data, stale } = cluster.load();
  if (!data || stale || worker.state === 'disconnected') return null;
  const percent = data.items.find(({ id }) => id === worker.id)?.[measure] ?? null;
  if (percent === null) {
    return h('span', { class: 'muted', title: 'This takes up to a minute.' },
      'Measuring…');
  }
  return h('span', { class: 'usage' },
    meter(100, { [percent >= HIGH_PERCENT ? 'warn' : 'ok']: percent }), `${percent}% in use`);
}

// How much of a worker's CPU, memory and named resources its jobs have reserved.
import { h } from '../lib/dom.js';
import { number, size } from '../lib/format.js';
import { meter } from './status.js';
/** @import { Worker } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/**
 * Nothing if the worker reports no total.
 * @type {(reserved: number?, total: number?, format: (value: number) => string, withMeter: boolean) => View}
 */
function share(reserved, total, format, withMeter) {
  if (!total) return null;
  return h('span', { class: 'usage' }, withMeter && meter(total, { info: reserved ?? 0 }),
    `${format(reserved ?? 0)} / ${format(total)}`);
}

/** @param {Worker} worker */
export const reservedCpu = (worker, withMeter = true) =>
  share(worker.cpu_percent_reserved, worker.cpu_percent_total, (percent) => String(percent / 100), withMeter);

/** @param {Worker} worker */
export const reservedMemory = (worker, withMeter = true) =>
  share(worker.memory_bytes_reserved, worker.memory_bytes_total, size, withMeter);

/** @param {Worker} worker */
export function reservedResources({ resources_reserved: reserved, resources_total: totals }) {
  return Object.entries(totals)
    .map(([name, total]) => `${name} ${number(reserved[name] ?? 0)} / ${number(total)}`).join(', ');
}

// A short-lived message with the result of the last action.
import { h } from '../lib/dom.js';
import { capitalize } from '../lib/format.js';
import { redraw } from '../lib/render.js';
import { notice } from './status.js';
/** @import { View } from '../lib/dom.js' */

/** @type {View} */
let message = null;
let visibleUntil = 0;

/** @type {(tone: 'ok' | 'info' | 'warn' | 'bad', text: string) => void} */
export function toast(tone, text) {
  message = notice(tone, capitalize(text));
  visibleUntil = performance.now() + (tone === 'bad' || tone === 'warn' ? 15_000 : 5000);
  redraw();
}

export function toastView() {
  return h('div', { class: 'toasts', role: 'status' }, performance.now() < visibleUntil && message);
}

// A button that downloads from a worker, which takes a while to fail if the worker is down.
import { redraw, retain } from '../lib/render.js';
import { button } from './button.js';
/** @import { View } from '../lib/dom.js' */

/** @type {(label: string, key: string, download: () => Promise<void>) => View} */
export function downloadButton(label, key, download) {
  const state = retain(`download ${key}`, () => ({ busy: false }));
  async function start() {
    state.busy = true;
    redraw();
    try {
      await download();
    } finally {
      state.busy = false;
      redraw();
    }
  }
  return button(state.busy ? 'Waiting for the worker…' : label, start,
    { disabledReason: state.busy && 'The download is in progress' });
}

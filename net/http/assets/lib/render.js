// The render loop. The whole page is a function of the current state; redraw() evaluates it again.
import { patch } from './dom.js';
/** @import { View } from './dom.js' */

/** @type {Map<string, {state: any, used: boolean}>} */
const retained = new Map();
/** @type {() => void} */
let draw = () => {};
let scheduled = false;

/** Render before the next frame. Hidden tabs have no frames. */
export function redraw() {
  if (scheduled) return;
  scheduled = true;
  requestAnimationFrame(() => {
    scheduled = false;
    draw();
  });
}

/**
 * Return state that lives as long as every render asks for it. After the first render that does
 * not, its close() method is called, if it has one.
 * @template {object} T
 * @param {string} key
 * @param {() => T} create
 * @returns {T}
 */
export function retain(key, create) {
  const state = retained.get(key)?.state ?? create();
  retained.set(key, { state, used: true });
  return state;
}

/**
 * Return the previous render's result while all of `inputs` are identical.
 * @template T
 * @param {string} key
 * @param {unknown[]} inputs
 * @param {() => T} compute
 * @returns {T}
 */
export function memo(key, inputs, compute) {
  const state = retain(key, () => ({ inputs, result: compute() }));
  if (inputs.some((input, index) => input !== state.inputs[index])) Object.assign(state, { inputs, result: compute() });
  return state.result;
}

function releaseUnused() {
  for (const [key, entry] of retained) {
    if (!entry.used) {
      retained.delete(key);
      entry.state.close?.();
    }
    entry.used = false;
  }
}

/** @type {(root: Element, view: () => View) => void} */
export function mount(root, view) {
  draw = () => {
    patch(root, view());
    releaseUnused();
  };
  setInterval(redraw, 1000); // ages and stale marks depend on the clock
  addEventListener('resize', redraw);
  redraw();
}

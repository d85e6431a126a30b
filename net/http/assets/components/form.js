// Forms. The browser owns the fields' values; they are read only on submission.
import { h } from '../lib/dom.js';
import { capitalize } from '../lib/format.js';
import { redraw, retain } from '../lib/render.js';
import { notice } from './status.js';
/** @import { Props, VElement, View } from '../lib/dom.js' */

/**
 * @typedef {Record<string, string>} Values
 * @typedef {object} FormOptions
 * @property {string} label of the submit button; unique on the page
 * @property {(values: Values) => unknown} submit its failure is shown in the form
 * @property {boolean} [danger]
 * @property {View} [cancel]
 */

const VERBATIM = { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' };

/** @type {(name: string, props?: Props) => VElement} */
export const input = (name, props) => h('input', { name, ...VERBATIM, ...props });

/** @type {(name: string, props?: Props) => VElement} */
export function textarea(name, props) {
  return h('textarea', { name, class: 'mono', rows: 3, ...VERBATIM, ...props });
}

/** @type {(name: string, choices: [value: string, title: string][], props?: Props) => VElement} */
export function select(name, choices, { value: initial, ...props } = {}) {
  return h('select', { name, ...props }, choices.map(([value, title]) =>
    h('option', { key: value, value, selected: value === initial }, title)));
}

/** @type {(label: string, props: Props) => View} */
export function checkbox(label, props) {
  return h('label', { class: 'check' }, h('input', { type: 'checkbox', ...props }), label);
}

/** @type {(label: string, control: VElement, help?: View) => View} */
export function field(label, { tag, props, children }, help) {
  const id = `field-${props.name}`;
  return h('div', { class: 'field', key: id },
    h('label', { for: id }, label),
    h(tag, { ...props, id, 'aria-describedby': help && `${id}-help` }, children),
    help && h('small', { id: `${id}-help` }, help));
}

/** @type {(options: FormOptions, ...fields: View[]) => View} */
export function form({ label, submit, danger, cancel }, ...fields) {
  const state = retain(`form ${label}`, () => ({ busy: false, error: '' }));

  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (state.busy) return;
    Object.assign(state, { busy: true, error: '' });
    redraw();
    try {
      await submit(/** @type {Values} */ (Object.fromEntries(new FormData(event.target))));
    } catch (error) {
      state.error = /** @type {Error} */ (error).message;
    }
    state.busy = false;
    redraw();
  }

  return h('form', { class: 'stack', onsubmit },
    fields,
    state.error && h('div', { role: 'alert' }, notice('bad', capitalize(state.error))),
    h('div', { class: 'form-actions row' }, cancel, h('button', {
      class: danger ? 'button primary danger' : 'button primary',
      'aria-disabled': state.busy && 'true',
    }, label, state.busy && '…')));
}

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

/** @type {(name: string, props?: Props, initial?: string) => VElement} */
export function textarea(name, props, initial) {
  return h('textarea', { name, class: 'mono', rows: 3, ...VERBATIM, ...props }, initial);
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

/** @param {string} id */
const fieldError = (id) => retain(`error ${id}`, () => ({ message: '' }));

/** @type {(name: string, message: string) => void} An empty message clears the error. */
export function setFieldError(name, message) {
  fieldError(`field-${name}`).message = message;
}

/** @type {(label: string, control: VElement, help?: View) => View} */
export function field(label, { tag, props, children }, help) {
  const id = `field-${props.name}`;
  // Deferred to each render, because a dialog keeps the fields that it was opened with.
  return () => {
    const { message } = fieldError(id);
    const described = [message && `${id}-error`, help && `${id}-help`].filter(Boolean).join(' ');
    return h('div', { class: 'field', key: id },
      h('label', { for: id }, label),
      h(tag, { ...props, id, 'aria-describedby': described || null, 'aria-invalid': message ? 'true' : null },
        children),
      message && h('small', { id: `${id}-error`, class: 'field-error', role: 'alert' }, capitalize(message)),
      help && h('small', { id: `${id}-help` }, help));
  };
}

/**
 * Show an error at the field that it names. Returns false if the form has no such field.
 * @type {(element: HTMLFormElement, error: Error & {field?: string}) => boolean}
 */
function showAtField(element, error) {
  const control = document.getElementById(`field-${error.field}`) ??
    document.getElementById(`field-${error.field?.replace(/[[.].*/, '')}`);
  if (!control || !element.contains(control)) return false;
  fieldError(control.id).message = error.message;
  control.closest('details')?.setAttribute('open', '');
  control.focus();
  return true;
}

/** @type {(options: FormOptions, ...fields: View[]) => View} */
export function form({ label, submit, danger, cancel }, ...fields) {
  const state = retain(`form ${label}`, () => ({ busy: false, error: '' }));

  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (state.busy) return;
    Object.assign(state, { busy: true, error: '' });
    for (const { id } of event.target.querySelectorAll('[aria-invalid]')) fieldError(id).message = '';
    redraw();
    try {
      await submit(/** @type {Values} */ (Object.fromEntries(new FormData(event.target))));
    } catch (caught) {
      const error = /** @type {Error} */ (caught);
      if (!showAtField(event.target, error)) state.error = error.message;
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

// The modal dialog that confirms an action. The browser traps the focus and restores it afterwards.
import { h } from '../lib/dom.js';
import { redraw } from '../lib/render.js';
import { button } from './button.js';
import { form } from './form.js';
import { toast } from './toast.js';
/** @import { View } from '../lib/dom.js' */
/** @import { FormOptions, Values } from './form.js' */
/** @typedef {FormOptions & {title: string, text: View, fields?: View}} Confirmation */

/** @type {Confirmation | null} */
let current = null;

export function closeDialog() {
  document.querySelector('dialog')?.close();
  current = null;
  redraw();
}

/**
 * The dialog stays open until `submit` succeeds or opens another one.
 * @param {Confirmation} confirmation
 */
export function confirmAction(confirmation) {
  closeDialog();
  current = confirmation;
}

export function dialogView() {
  const shown = current;
  if (!shown) return null;

  /** @param {Values} values */
  const submit = async (values) => {
    try {
      await shown.submit(values);
      if (current === shown) closeDialog();
    } catch (error) {
      if (current === shown) throw error;
      toast('bad', /** @type {Error} */ (error).message);
    }
  };
  return h('dialog', {
    key: shown.title,
    class: 'stack',
    'aria-labelledby': 'dialog-title',
    'aria-describedby': 'dialog-text',
    oncancel: closeDialog,
    rendered: (/** @type {HTMLDialogElement} */ dialog) => dialog.open || dialog.showModal(),
  },
  h('h2', { id: 'dialog-title' }, shown.title),
  h('p', { id: 'dialog-text', class: 'muted' }, shown.text),
  form({ cancel: button('Close', closeDialog), ...shown, submit }, shown.fields));
}

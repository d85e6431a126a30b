// Buttons. Disabled ones stay focusable, so that a live update cannot take the focus away.
import { h } from '../lib/dom.js';
import { icon } from './icon.js';
import { toast } from './toast.js';
/** @import { View } from '../lib/dom.js' */
/** @import { IconName } from './icon.js' */

/**
 * @param {View} content
 * @param {() => unknown} action its failure is shown in a toast
 * @param {{kind?: string, label?: string, disabledReason?: string | false}} options
 */
export function button(content, action, { kind = '', label, disabledReason } = {}) {
  async function onclick() {
    try {
      if (disabledReason) toast('info', disabledReason);
      else await action();
    } catch (error) {
      toast('bad', /** @type {Error} */ (error).message);
    }
  }
  return h('button', {
    type: 'button',
    class: `button ${kind}`,
    title: disabledReason || label,
    'aria-label': label,
    'aria-disabled': Boolean(disabledReason) && 'true',
    onclick,
  }, content);
}

/** @type {(name: IconName, label: string, action: () => unknown) => View} */
export function iconButton(name, label, action) {
  return button(icon(name), action, { kind: 'quiet', label });
}

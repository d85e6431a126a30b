// A command or file, with a button that copies it.
import { h } from '../lib/dom.js';
import { iconButton } from './button.js';
import { toast } from './toast.js';

/** @param {string} text */
export function snippet(text) {
  return h('div', { class: 'snippet' }, h('pre', {}, text), iconButton('copy', 'Copy', async () => {
    await navigator.clipboard.writeText(text);
    toast('ok', 'Copied');
  }));
}

// Parts that the administration pages share.
import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { isAdmin } from '../lib/session.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { field, input, select } from './form.js';
import { card, emptyState, pageHeader } from './layout.js';
import { snippet } from './snippet.js';
import { toast } from './toast.js';
/** @import { Login } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

/**
 * `content` is not called for other roles, so it makes no requests that would be refused.
 * @type {(title: string, header: {subtitle: string, actions: View}, content: () => View) => View}
 */
export function adminPage(title, { subtitle, actions }, content) {
  return [
    pageHeader(title, { subtitle, actions: isAdmin() && actions }),
    isAdmin() ? content() : card({}, emptyState('Not permitted', 'This page needs the admin role.')),
  ];
}

/**
 * A button that deletes a resource after asking. `details` loads what the dialog shows below its text.
 * @type {(options: {verb: string, noun: string, name: string, joiner?: string, text: string, path: string[],
 *   details?: () => Promise<View>}) => View}
 */
export function deleteButton({ verb, noun, name, joiner = ' ', text, path, details }) {
  return button(verb, async () => confirmAction({
    title: `${verb} ${noun}${joiner}${name}?`,
    text,
    fields: details && await details(),
    label: `${verb} ${noun}`,
    danger: true,
    async submit() {
      await send('DELETE', path);
      toast('ok', `${verb}d ${noun}${joiner}${name}`);
    },
  }), { label: `${verb} ${name}`, kind: 'danger' });
}

/**
 * Only the dialog holds the secret, so closing it leaves no copy in the page.
 * @type {(title: string, usage: View, secret: string) => void}
 */
export function showSecret(title, usage, secret) {
  confirmAction({
    title,
    text: [h('strong', {}, 'Copy it now: it cannot be shown again. '), usage],
    fields: snippet(secret),
    label: 'Done',
    cancel: false,
    submit() {},
  });
}

export const loginNameField = () => field('Name', input('name', { required: true, maxlength: 64 }),
  'A letter, then letters, digits and . _ @ -');

export function roleField(value = 'viewer') {
  return field('Role', select('role', [['viewer', 'Viewer'], ['operator', 'Operator'], ['admin', 'Admin']], { value }),
    'A viewer reads, an operator also runs jobs, and an admin manages the cluster and everyone’s jobs.');
}

/** @param {Login} login */
export function linkButton({ name, account }) {
  const path = ['users', name, 'account'];
  if (account) {
    return button('Unlink', () => confirmAction({
      title: `Unlink ${name} from ${account}?`,
      text: `The account keeps all jobs, and ${name} no longer owns them.`,
      label: 'Unlink account',
      danger: true,
      submit: () => send('DELETE', path),
    }), { label: `Unlink ${name}` });
  }
  return button('Link', () => confirmAction({
    title: `Link ${name} to a Unix account`,
    text: `They become one owner. The earlier jobs of ${name} go to the account, and stay there if you unlink them.`,
    fields: field('Account', input('account', { required: true })),
    label: 'Link account',
    submit: (values) => send('PUT', path, { account: values.account.trim() }),
  }), { label: `Link ${name}` });
}

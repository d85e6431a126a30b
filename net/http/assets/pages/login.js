// Signing in with a password or a token.
import { button } from '../components/button.js';
import { field, form, input } from '../components/form.js';
import { pageHeader } from '../components/layout.js';
import { brand } from '../components/shell.js';
import { notice } from '../components/status.js';
import { h } from '../lib/dom.js';
import { redraw, retain } from '../lib/render.js';
import { session, signIn } from '../lib/session.js';

function loginForm() {
  const state = retain('login', () => ({ useToken: false, focused: false }));
  /** @param {HTMLElement} first */
  function rendered(first) {
    if (!state.focused) first.focus();
    state.focused = true;
  }
  function toggle() {
    Object.assign(state, { useToken: !state.useToken, focused: false });
    redraw();
  }
  const secret = { type: 'password', required: true };
  const fields = state.useToken ? field('Token', input('token', { ...secret, rendered })) : [
    field('User name', input('user', { required: true, autocomplete: 'username', rendered })),
    field('Password', input('password', { ...secret, autocomplete: 'current-password' })),
  ];
  return [
    h('div', { class: 'card stack' },
      pageHeader('Sign in', {}),
      form({
        label: 'Sign in',
        submit: ({ user, password, token }) =>
          signIn(state.useToken ? { token: token.trim() } : { user: user.trim(), password }),
      }, fields),
      button(state.useToken ? 'Use a password' : 'Use a token', toggle)),
    h('small', {}, 'No account yet? On a cluster node, run', h('br'),
      h('code', {}, 'sudo witan user add NAME --role admin')),
  ];
}

export function loginPage() {
  return h('main', { class: 'login stack' },
    brand(),
    session.message && h('div', { role: 'alert' }, notice('warn', session.message)),
    session.state === 'signed-out' && loginForm());
}

// The signed-in user. Role checks here only hide controls; the cluster enforces permissions.
import { apiEvents, apiUrl, get, send } from './api.js';
import { redraw } from './render.js';
/** @import { ApiError } from './api.js' */
/** @typedef {{name: string, role: 'viewer' | 'operator' | 'admin', account?: string}} User */

const RETRY_MS = 2000;

export const session = {
  /** @type {'starting' | 'signed-out' | 'active'} */
  state: 'starting',
  /** @type {User | null} Outlasts an expired session, so that the page can resume. */
  user: null,
  /** Why the user is not signed in. */
  message: '',
};

export const isAdmin = () => session.user?.role === 'admin';
export const mayRun = () => isAdmin() || session.user?.role === 'operator';

/** @param {{user: string | null, account?: string | null}} owned a job, service or calendar entry */
export function mayManage({ user, account }) {
  if (isAdmin() || !mayRun()) return isAdmin();
  const linked = session.user?.account;
  // Only jobs report their account. For a linked login, the cluster decides about the others.
  if (linked && account !== null) return account === undefined || account === linked;
  return user === session.user?.name;
}

/** @param {Partial<typeof session>} changes */
function update(changes) {
  Object.assign(session, changes);
  redraw();
}

/** @param {User} user */
export function setUser(user) {
  // Reloading discards everything that the previous user has loaded or typed.
  if (session.user && session.user.name !== user.name) location.reload();
  else update({ state: 'active', user, message: '' });
}

/** @param {{user: string, password: string} | {token: string}} credentials */
export async function signIn(credentials) {
  setUser(await send('POST', ['login'], credentials));
}

export async function signOut() {
  await send('POST', ['logout']);
  location.reload();
}

/** Take the token of a login link out of the address bar. */
export function takeLinkToken() {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (token) history.replaceState(null, '', '#/');
  return token;
}

/** @param {string | null} token from a login link, or null to use the cookie */
export async function startSession(token) {
  try {
    if (token) await signIn({ token });
    else setUser(await get(apiUrl(['whoami'])));
  } catch (caught) {
    const { temporary, message } = /** @type {ApiError} */ (caught);
    if (temporary) {
      update({ message: `${message}. Retrying…` });
      setTimeout(startSession, RETRY_MS, token);
    } else {
      update({ state: 'signed-out', message: token ? `Cannot use this link: ${message}` : '' });
    }
  }
}

apiEvents.addEventListener('unauthenticated', () => {
  if (session.state !== 'active') return;
  update({ state: 'signed-out', message: 'Your session has ended. Sign in again to continue.' });
});

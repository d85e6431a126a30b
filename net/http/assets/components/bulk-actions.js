// Cancelling or retrying all jobs that match the list's filters.
import { apiUrl, sendTo } from '../lib/api.js';
import { plural } from '../lib/format.js';
import { isAdmin, mayRun, session } from '../lib/session.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { toast } from './toast.js';
/** @import { View } from '../lib/dom.js' */
/** @import { Query } from '../lib/router.js' */

const CANCEL = { path: 'cancel', verb: 'Cancel', done: 'Cancelled', danger: true };
const RETRY = { path: 'retry', verb: 'Retry', done: 'Retried', danger: false };
const ACTIONS = new Map([['running', CANCEL], ['waiting', CANCEL], ['failed', RETRY]]);

/** @type {(action: typeof CANCEL, filters: Query) => Promise<void>} */
async function applyToAll({ path, done }, filters) {
  const refused = [];
  const warnings = [];
  let changed = 0;
  let cursor = null;
  do {
    const page = await sendTo('POST', apiUrl(['jobs', path], { ...filters, cursor }));
    changed += page.changed.length;
    refused.push(...page.refused);
    warnings.push(...page.warnings);
    cursor = page.next_cursor;
  } while (cursor);
  let result = `${done} ${plural(changed, 'job')}`;
  if (warnings.length > 0) result += `; ${plural(warnings.length, 'warning')}: ${warnings[0]}`;
  if (refused.length === 0) toast(warnings.length > 0 ? 'warn' : 'ok', result);
  else toast('bad', `${result}; ${plural(refused.length, 'job')} refused: ${refused[0].message}`);
}

/** @type {(category: string | undefined, filters: Query) => View} */
export function bulkButton(category, filters) {
  const action = ACTIONS.get(category ?? '');
  const user = isAdmin() ? filters.user : session.user?.name;
  return action && mayRun() && button(`${action.verb} all matching`, () => confirmAction({
    title: `${action.verb} all matching ${category} jobs?`,
    text: `This applies to ${isAdmin() ? 'the jobs of all users' : 'your jobs'} that match the filters, on every page.`,
    label: `${action.verb} jobs`,
    danger: action.danger,
    submit: () => applyToAll(action, { ...filters, user }),
  }), {
    kind: action.danger ? 'danger' : '',
    disabledReason: Boolean(filters.user) && filters.user !== user && 'Only the jobs’ owner or an admin can do this',
  });
}

// The named tokens that programs use.
import { adminPage, deleteButton, linkButton, loginNameField, roleField, showSecret } from '../components/admin.js';
import { button } from '../components/button.js';
import { confirmAction } from '../components/dialog.js';
import { filterBar, search, textFilter } from '../components/filters.js';
import { field, input } from '../components/form.js';
import { card, emptyState, loaded } from '../components/layout.js';
import { relativeTime } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { send } from '../lib/api.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { session } from '../lib/session.js';
/** @import { Token } from '../lib/cluster.js' */

const DAY_MS = 86_400_000;

function createToken() {
  confirmAction({
    title: 'Create a token',
    text: 'Whoever has the token has its role.',
    fields: [
      loginNameField(),
      roleField(),
      field('Lifetime in days', input('ttl_ms', { type: 'number', min: 1, max: 3650 }), 'Empty for no expiry'),
    ],
    label: 'Create token',
    async submit({ name, role, ttl_ms: days }) {
      const created = await send('POST', ['tokens'],
        { name: name.trim(), role, ttl_ms: days ? Number(days) * DAY_MS : undefined });
      showSecret(`Token ${created.name}`, 'Programs send it as a bearer token.', created.token);
    },
  });
}

/** @param {Token} token */
function actions(token) {
  const { name } = token;
  const text = name === session.user?.name
    ? 'You are signed in with this token, and will be signed out.'
    : 'Programs that use it are refused from now on. Its jobs continue.';
  return [linkButton(token), deleteButton({ verb: 'Revoke', noun: 'token', name, text, path: ['tokens', name] })];
}

/** @param {Token[]} tokens */
function tokenTable(tokens) {
  return table(tokens, {
    label: 'Tokens',
    key: ({ name }) => name,
    empty: emptyState('No tokens found'),
    columns: [
      ['Token', ({ name }) => h('strong', {}, name)],
      ['Role', ({ role }) => role],
      ['Unix account', ({ account }) => account],
      ['Creator', ({ creator }) => creator],
      ['Created', (token) => relativeTime(token.created_at), 'minor'],
      ['Expires', (token) => relativeTime(token.expires_at) ?? 'Never'],
      ['Actions', actions, 'actions'],
    ],
  });
}

export function tokensPage() {
  const header = {
    subtitle: 'Credentials for programs',
    actions: button('Create a token', createToken, { kind: 'primary' }),
  };
  return adminPage('Tokens', header, () => card({},
    filterBar(textFilter('q', 'Search by name, role or creator')),
    loaded(cluster.tokens(), ({ items }) =>
      paged(search(items, ({ name, role, account, creator }) => [name, role, account, creator]), tokenTable))));
}

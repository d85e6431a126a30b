// Admits nodes to a secure cluster, and shuts them out.
import { adminPage, deleteButton, showSecret } from '../components/admin.js';
import { button } from '../components/button.js';
import { confirmAction } from '../components/dialog.js';
import { filterBar, search, textFilter } from '../components/filters.js';
import { checkbox, field, input, select } from '../components/form.js';
import { card, emptyState, loaded, tabs } from '../components/layout.js';
import { badge, relativeTime } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { toast } from '../components/toast.js';
import { send } from '../lib/api.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { parsePairs, words } from '../lib/fields.js';
import { number, pairs, plural, shortId } from '../lib/format.js';
/** @import { Invite, Member } from '../lib/cluster.js' */
/** @import { Route } from '../lib/router.js' */

const HOUR_MS = 3_600_000;

function createInvite() {
  confirmAction({
    title: 'Create an invite',
    text: 'Whoever has the invite can add machines to the cluster.',
    fields: [
      field('Role', select('role', [['worker', 'Worker'], ['member', 'Member'], ['scheduler', 'Scheduler']]),
        'A scheduler receives the CA’s secret, and so controls the cluster.'),
      h('div', { class: 'fields' },
        field('Machines', input('uses', { type: 'number', min: 1, max: 1000, value: 1 }), 'Empty for any number'),
        field('Lifetime in hours', input('ttl_ms', { type: 'number', min: 1, value: 1 }), 'Empty for no expiry'),
        field('Certified labels', input('certified_labels'), 'Optional, such as tier=payments'),
        field('Login users', input('login_users'), 'Optional: accounts that it may act for')),
    ],
    label: 'Create invite',
    async submit(values) {
      const { id, invite } = await send('POST', ['invites'], {
        role: values.role,
        uses: Number(values.uses),
        ttl_ms: Number(values.ttl_ms) * HOUR_MS,
        certified_labels: parsePairs('certified_labels', words(values.certified_labels), 'label', 'KEY=VALUE'),
        login_users: words(values.login_users),
      });
      showSecret(`Invite ${id}`,
        ['On the new machine, run ', h('code', { class: 'nowrap' }, 'sudo witan join -'), ' and paste it.'], invite);
    },
  });
}

/** @param {Invite[]} invites */
function inviteTable(invites) {
  const text = 'No more machines can join with it. Those that have joined stay.';
  return table(invites, {
    label: 'Invites',
    key: ({ id }) => id,
    empty: emptyState('No invites', 'Expired and revoked invites are not listed.'),
    columns: [
      ['Invite', ({ id, certified_labels: labels, login_user_count: users }) => [
        h('strong', { class: 'mono' }, id),
        h('small', {}, pairs(labels ?? {})),
        users ? h('small', {}, plural(users, 'login user')) : null,
      ]],
      ['Role', ({ role }) => role],
      ['Used', ({ used, uses_left: left }) => number(used) + (left === null ? '' : ` of ${number(used + left)}`)],
      ['Creator', ({ creator }) => creator],
      ['Created', (invite) => relativeTime(invite.created_at), 'minor'],
      ['Expires', (invite) => relativeTime(invite.expires_at) ?? 'Never'],
      ['Actions', ({ id }) =>
        deleteButton({ verb: 'Revoke', noun: 'invite', name: id, text, path: ['invites', id] }), 'actions'],
    ],
  });
}

/** @param {Member} member */
function revokeButton({ id, name, roles }) {
  return button('Revoke', () => confirmAction({
    title: `Revoke ${name} (${shortId(id)})?`,
    text: 'This cannot be undone. The node is shut out, its running jobs are lost, and the cluster key is replaced.',
    fields: roles.includes('scheduler') && checkbox('Even if the store then loses its quorum', { name: 'force' }),
    label: 'Revoke node',
    danger: true,
    async submit(values) {
      await send('POST', ['members', id, 'revoke'], { force: 'force' in values });
      toast('ok', `Revoked node ${name}`);
    },
  }), { label: `Revoke ${name}`, kind: 'danger' });
}

/** @param {Member[]} members */
function nodeTable(members) {
  return table(members, {
    label: 'Nodes',
    key: ({ id }) => id,
    empty: emptyState('No matching nodes'),
    columns: [
      ['Node', ({ id, name }) => [h('strong', {}, name), h('small', { class: 'mono' }, id)]],
      ['State', ({ state }) => badge(state)],
      ['Roles', ({ roles }) => roles.join(', ')],
      ['Address', ({ address }) => address, 'wide'],
      ['Actions', revokeButton, 'actions'],
    ],
  });
}

/** @param {Route} route */
export function invitesPage({ query }) {
  const header = {
    subtitle: 'Admit nodes and shut them out. Both need secure mode.',
    actions: button('Create an invite', createInvite, { kind: 'primary' }),
  };
  return adminPage('Invites', header, () => [
    tabs('View', 'view', { 'Open invites': '', 'Revoke a node': 'nodes' }),
    card({}, query.view === 'nodes'
      ? [filterBar(textFilter('q', 'Search by name, ID or address')), loaded(cluster.members('all'), ({ items }) =>
        paged(search(items, ({ name, id, address }) => [name, id, address]), nodeTable))]
      : loaded(cluster.invites(), ({ items }) => paged(items, inviteTable))),
  ]);
}

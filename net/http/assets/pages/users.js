// The users who sign in with a password.
import { adminPage, linkButton, loginNameField, roleField } from '../components/admin.js';
import { button } from '../components/button.js';
import { confirmAction } from '../components/dialog.js';
import { filterBar, search, textFilter } from '../components/filters.js';
import { field, input } from '../components/form.js';
import { card, emptyState, loaded } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import { relativeTime } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { toast } from '../components/toast.js';
import { apiUrl, send, sendTo } from '../lib/api.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { FieldError } from '../lib/fields.js';
import { session } from '../lib/session.js';
/** @import { Values } from '../components/form.js' */
/** @import { User } from '../lib/cluster.js' */

const PASSWORD = { type: 'password', required: true, minlength: 8, autocomplete: 'new-password' };

function passwordFields() {
  return [
    field('Password', input('password', PASSWORD), 'At least 8 characters'),
    field('Repeat the password', input('repeated', PASSWORD)),
  ];
}

/** @param {Values} values */
function chosenPassword({ password, repeated }) {
  if (password !== repeated) throw new FieldError('repeated', 'The passwords differ');
  return password;
}

function addUser() {
  confirmAction({
    title: 'Add a user',
    text: 'A user signs in here, and with witan login.',
    fields: [loginNameField(), roleField(), passwordFields()],
    label: 'Add user',
    async submit(values) {
      await send('POST', ['users'], { name: values.name.trim(), role: values.role, password: chosenPassword(values) });
      toast('ok', `Added user ${values.name}`);
    },
  });
}

/** @type {(name: string, removal: {items: {message: string}[], warning?: string}) => void} */
function showRemoval(name, { items, warning }) {
  confirmAction({
    title: `Removed user ${name}`,
    text: warning ? `Warning: ${warning}.` : 'This is what became of the things that they made.',
    fields: items.length > 0 && snippet(items.map(({ message }) => message).join('\n')),
    label: 'Done',
    cancel: false,
    submit() {},
  });
}

/** @type {(name: string, signOut: string) => void} */
function removeUser(name, signOut) {
  confirmAction({
    title: `Remove user ${name}?`,
    text: `${signOut} Their tokens and invites are revoked, and their calendar entries paused. Running jobs remain.`,
    fields: field('Hand over to', input('heir', { maxlength: 72 }),
      'Optional: a user, token or Unix account under which these stay active'),
    label: 'Remove user',
    danger: true,
    async submit({ heir }) {
      const query = heir.trim() ? { hand_over_to: heir.trim() } : {};
      showRemoval(name, await sendTo('DELETE', apiUrl(['users', name], query)));
    },
  });
}

/** @param {User} user */
function actions(user) {
  const { name } = user;
  const isSelf = name === session.user?.name;
  const signOut = isSelf ? 'This is you: you will be signed out.' : 'The user is signed out everywhere.';
  const setRole = () => confirmAction({
    title: `Change the role of ${name}`,
    text: isSelf ? 'This is you: you cannot take the admin role back.' : 'It applies to current sessions too.',
    fields: roleField(user.role),
    label: 'Change role',
    submit: ({ role }) => send('PUT', ['users', name, 'role'], { role }),
  });
  const setPassword = () => confirmAction({
    title: `Set the password of ${name}`,
    text: signOut,
    fields: passwordFields(),
    label: 'Set password',
    async submit(values) {
      await send('PUT', ['users', name, 'password'], { password: chosenPassword(values) });
      toast('ok', `Set the password of ${name}`);
    },
  });
  return [
    button('Role', setRole, { label: `Role of ${name}` }),
    button('Password', setPassword, { label: `Password of ${name}` }),
    linkButton(user),
    button('Remove', () => removeUser(name, signOut), { label: `Remove ${name}`, kind: 'danger' }),
  ];
}

/** @param {User[]} users */
function userTable(users) {
  return table(users, {
    label: 'Users',
    key: ({ name }) => name,
    empty: emptyState('No users found'),
    columns: [
      ['User', ({ name }) => h('strong', {}, name)],
      ['Role', ({ role }) => role],
      ['Unix account', ({ account }) => account],
      ['Sessions', ({ sessions }) => sessions],
      ['Added', (user) => relativeTime(user.created_at)],
      ['Actions', actions, 'actions'],
    ],
  });
}

export function usersPage() {
  const header = {
    subtitle: 'People who sign in with a password',
    actions: button('Add a user', addUser, { kind: 'primary' }),
  };
  return adminPage('Users', header, () => card({},
    filterBar(textFilter('q', 'Search by name, role or account')),
    loaded(cluster.users(), ({ items }) =>
      paged(search(items, ({ name, role, account }) => [name, role, account]), userTable))));
}

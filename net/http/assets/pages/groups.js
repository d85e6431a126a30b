// Worker groups. Everyone can read them.
import { deleteButton } from '../components/admin.js';
import { button } from '../components/button.js';
import { confirmAction } from '../components/dialog.js';
import { filterBar, search, textFilter } from '../components/filters.js';
import { field, input, select, textarea } from '../components/form.js';
import { jobNames } from '../components/job-names.js';
import { card, emptyState, loaded, pageHeader } from '../components/layout.js';
import { notice } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { send } from '../lib/api.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { FieldError, lines } from '../lib/fields.js';
import { number, plural } from '../lib/format.js';
import { JOBS_READ_MAX, selectJobs } from '../lib/job-selection.js';
import { RUNNING, stateFilter } from '../lib/job.js';
import { isAdmin } from '../lib/session.js';
/** @import { Values } from '../components/form.js' */
/** @import { Group } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */

const POLICIES = ['pack-gpus', 'round-robin', 'least-loaded', 'fixed-priority', 'affinity'];

/** @type {(group?: Group) => string | undefined} */
const policyOf = (group) => (group?.packs_gpus ? 'pack-gpus' : group?.policy);

/** @type {(group?: Group) => View} */
function groupFields(group) {
  const members = group?.members?.map(({ name, priority }) => `${name}=${priority ?? 0}`);
  return [
    field('Worker labels', textarea('constraints', { rows: 2 }, group?.constraints?.join('\n')),
      'One per line, such as disk=ssd'),
    field('Workers', textarea('members', { rows: 2 }, members?.join('\n')),
      'Instead of labels: one NAME or NAME=PRIORITY per line. A higher priority is preferred.'),
    h('div', { class: 'fields' },
      field('Policy', select('policy', POLICIES.map((policy) => [policy, policy]), { value: policyOf(group) })),
      field('Most running jobs', input('max_active', { type: 'number', min: 1, value: group?.max_active || null }),
        'Empty for no limit')),
  ];
}

/** @type {(name: string, values: Values) => Promise<void>} */
function save(name, values) {
  const constraints = lines(values.constraints);
  const members = lines(values.members).map((line) => {
    const [, worker, priority] = /^(.+)=(\d+)$/.exec(line) ?? [];
    return worker ? { name: worker, priority: Number(priority) } : { name: line };
  });
  if (constraints.length > 0 && members.length > 0) throw new FieldError('members', 'Give labels or workers, not both');
  return send('PUT', ['groups', name],
    { policy: values.policy, constraints, members, max_active: Number(values.max_active) });
}

/** @param {Group[]} groups */
function addGroup(groups) {
  confirmAction({
    title: 'Add a group',
    text: 'A job that names the group runs only on its workers.',
    fields: [field('Name', input('name', { required: true, maxlength: 64 })), groupFields()],
    label: 'Add group',
    submit(values) {
      const name = values.name.trim();
      if (groups.some((group) => group.name === name)) throw new FieldError('name', 'This group exists already');
      return save(name, values);
    },
  });
}

/** @type {(name: string) => Promise<View>} */
async function waitingJobs(name) {
  const waiting = await selectJobs({ state: `${stateFilter('waiting')},${stateFilter('running')}` }, (job) =>
    job.group === name && (job.array ? (job.array.remaining ?? job.array.waiting) > 0 : !RUNNING.includes(job.state)));
  const count = waiting.jobs.length;
  return [
    count > 0 && notice('warn', `${plural(count, 'job')} cannot start until the group is added again:`),
    jobNames(waiting),
    !waiting.complete &&
      notice('warn', `Only the newest ${number(JOBS_READ_MAX)} jobs were checked. Older ones may wait for it too.`),
  ];
}

/** @param {Group} group */
function actions(group) {
  const { name } = group;
  const edit = () => confirmAction({
    title: `Edit ${name}`,
    text: 'Jobs that are running stay where they are.',
    fields: groupFields(group),
    label: 'Save group',
    submit: (values) => save(name, values),
  });
  const text = 'New jobs can no longer name it.';
  const details = () => waitingJobs(name);
  return [
    button('Edit', edit, { label: `Edit ${name}` }),
    name !== 'all' && deleteButton({ verb: 'Remove', noun: 'group', name, text, details, path: ['groups', name] }),
  ];
}

/** @param {Group} group */
const selection = ({ members, constraints }) =>
  members?.map(({ name }) => name).join(', ') || constraints?.join(', ') || 'Every worker';

/** @param {Group[]} groups */
function groupTable(groups) {
  return table(groups, {
    label: 'Groups',
    key: ({ name }) => name,
    empty: emptyState('No groups found'),
    columns: [
      ['Group', ({ name }) => h('strong', {}, name)],
      ['Policy', policyOf],
      ['Selects', selection, 'long'],
      ['Workers', ({ workers }) => number(workers)],
      ['Running jobs', ({ active_jobs: active, max_active: most }) =>
        number(active) + (most ? ` / ${number(most)}` : '')],
      isAdmin() && ['Actions', actions, 'actions'],
    ],
  });
}

export function groupsPage() {
  const resource = cluster.groups();
  const groups = resource.data?.items;
  return [
    pageHeader('Groups', {
      subtitle: 'Sets of workers that jobs can name',
      actions: groups && isAdmin() && button('Add a group', () => addGroup(groups), { kind: 'primary' }),
    }),
    card({},
      filterBar(textFilter('q', 'Search by name, label or worker')),
      loaded(resource, ({ items }) => paged(search(items, (group) => [group.name, selection(group)]), groupTable))),
  ];
}

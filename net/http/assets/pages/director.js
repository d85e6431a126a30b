// The director and its standbys, and how to add a node. This page works without a quorum.
import { directorActions } from '../components/director-actions.js';
import { byName } from '../components/filters.js';
import { card, cardBody, emptyState, facts, loaded, pageHeader, split } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import { badge, relativeTime } from '../components/status.js';
import { table } from '../components/table.js';
import { timeline } from '../components/timeline.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { capitalize, duration, relative } from '../lib/format.js';
import { isAdmin } from '../lib/session.js';
/** @import { Director } from '../lib/cluster.js' */

/** @type {Record<string, string | undefined>} */
const STATE_MEANINGS = {
  empty: 'This scheduler has no cluster state yet',
  coupled: 'A director is active, and a standby is up to date',
  'switched-over': 'The director was changed as planned, and a standby is up to date',
  'failed-over': 'The previous director failed. A new one is active, and a standby is up to date',
  uncoupled: 'A director is active, but no standby could take over',
  held: 'Scheduling is paused until the stopped director returns or you switch over',
  'no-director': 'No scheduler can lead',
  'no-quorum': 'A majority of the voters is unreachable',
  'loss-unconfirmed': 'There is no quorum. Bring the voters back, or confirm that they are lost',
  fault: 'This scheduler’s disk is full, over quota, hanging or failing',
};

/** @type {Record<string, string | undefined>} These take precedence. */
const CONDITION_MEANINGS = {
  'database-fault': 'This scheduler cannot use its database',
  'store-damaged': 'This scheduler’s replica is damaged. Keep its files, and run witan doctor there',
  'split-brain': 'Scheduling is paused, because two generations of the cluster exist',
};

/** @param {Director} director */
function replicaTable({ members }) {
  return table(members.toSorted(byName), {
    label: 'Replicas',
    key: ({ id }) => id,
    empty: emptyState('No schedulers are known yet'),
    columns: [
      ['Node', ({ name }) => h('strong', {}, name)],
      ['Health', ({ healthy }) => badge(healthy ? 'healthy' : 'unhealthy')],
      ['Role', ({ role }) => (role === 'director' ? badge(role) : capitalize(role))],
      ['Voter', ({ votes }) => (votes ? 'Yes' : 'No')],
      ['Entries behind', ({ lag }) => lag],
      ['Last contact', ({ last_contact_ms: ms }) => ms !== null && relative(ms), 'minor'],
    ],
  });
}

/** @param {Director} director */
function details(director) {
  return facts({
    Director: director.name ?? 'None',
    Epoch: `${director.generation}.${director.term}`,
    Changed: relativeTime(director.changed_at),
    Cause: director.cause,
    Previous: director.previous,
    'Last outage': director.previous && director.outage_ms ? duration(director.outage_ms) : null,
    Tolerance: director.fault_tolerance,
  });
}

function addNode() {
  return card({ title: 'Add a node' }, cardBody(
    h('ol', { class: 'instructions stack' },
      h('li', {}, 'Print an invite on a scheduler. Keep it secret: whoever has it can join.',
        snippet('sudo witan invite')),
      h('li', {}, 'Install the witan package on the new machine, run this, and paste the invite.',
        snippet('sudo witan join -'))),
    h('p', { class: 'muted' },
      'To choose its role, add ',
      h('code', { class: 'nowrap' }, '--role scheduler'), ' or ',
      h('code', { class: 'nowrap' }, '--role worker'),
      ': in a secure cluster to the first command, and in a shared-key cluster to the second.')));
}

export function directorPage() {
  const resource = cluster.director();
  const director = resource.data;
  return [
    pageHeader('Director', {
      subtitle: director && (CONDITION_MEANINGS[director.condition ?? ''] ?? STATE_MEANINGS[director.state]),
      status: director && badge(director.state),
      actions: director && isAdmin() && directorActions(director),
    }),
    split([
      card({ title: 'Director and standbys' }, loaded(resource, replicaTable)),
      addNode(),
    ], [
      card({ title: 'Details' }, loaded(resource, details)),
      card({ title: 'History' }, loaded(cluster.events(), ({ items }) =>
        timeline(items.filter(({ kind }) => kind === 'director' || kind === 'state'), 6))),
    ]),
  ];
}

// Both gossip views, and the timeline of joins and failures. Neither needs a director.
import { filterBar, search, textFilter } from '../components/filters.js';
import { card, emptyState, loaded, pageHeader, split, tabs } from '../components/layout.js';
import { badge } from '../components/status.js';
import { paged, table } from '../components/table.js';
import { timeline } from '../components/timeline.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { pairs, shortId } from '../lib/format.js';
import { hrefWith } from '../lib/router.js';
/** @import { ClusterEvent, Member } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

const EVENTS_SHOWN = 12;

/** @param {Member[]} members */
function memberTable(members) {
  return table(members, {
    label: 'Members',
    key: ({ id }) => id,
    empty: emptyState('No matching members'),
    columns: [
      ['Node', ({ id, name }) => [h('strong', {}, name), h('small', { class: 'mono' }, shortId(id))]],
      ['State', ({ state }) => badge(state)],
      ['Roles', ({ roles }) => roles.join(', ')],
      ['Address', ({ address, zone }) => [address, h('small', {}, zone)], 'wide'],
      ['Labels', ({ labels }) => pairs(labels), 'long'],
      ['Version', ({ version }) => version, 'minor'],
    ],
  });
}

/** @type {(events: ClusterEvent[], limit: number) => View} */
function growingTimeline(events, limit) {
  return [
    timeline(events, limit),
    events.length > limit && h('div', { class: 'pager' },
      h('a', { href: hrefWith({ events: limit * 4 }) }, 'Show older events')),
  ];
}

/** @param {Route} route */
export function membersPage({ query }) {
  const members = cluster.members(query.view ?? 'all');
  const found = search(members.data?.items ?? [], (member) =>
    [member.name, member.address, member.state, member.zone, pairs(member.labels), ...member.roles]);
  const ids = new Set(found.map(({ id }) => id));
  // Searching for its name also finds the events of a node that gossip has forgotten.
  /** @param {ClusterEvent} event */
  const matches = ({ node, node_id: id }) =>
    !query.q || ids.has(id ?? '') || node?.includes(query.q);
  const observer = cluster.status().data?.name ?? 'this scheduler';
  return [
    pageHeader('Members', { subtitle: `Gossip membership, as ${observer} sees it` }),
    tabs('View', 'view', { 'All nodes': '', Schedulers: 'schedulers' }),
    split(
      card({},
        filterBar(textFilter('q', 'Search by name, state or label')),
        loaded(members, () => paged(found, memberTable))),
      card({ title: 'Timeline' }, loaded(cluster.events(), ({ items }) =>
        growingTimeline(items.filter(matches), Number(query.events) || EVENTS_SHOWN)))),
  ];
}

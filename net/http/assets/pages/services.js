// The list of services.
import { filterBar, search, textFilter } from '../components/filters.js';
import { card, emptyState, loaded, pageHeader } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import { relativeTime } from '../components/status.js';
import { paged, table } from '../components/table.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { owner } from '../lib/format.js';
import { href } from '../lib/router.js';
import { mayRun } from '../lib/session.js';
/** @import { Service } from '../lib/cluster.js' */

/** @param {Service[]} services */
function serviceTable(services) {
  return table(services, {
    label: 'Services',
    key: ({ name }) => name,
    empty: emptyState('No services found', 'Store a job file to run it from here.',
      snippet('witan service put NAME FILE')),
    columns: [
      ['Service', ({ name }) => h('a', { href: href('services', name) }, name)],
      ['Steps', (service) => service.step_count, 'minor'],
      ['Parameters', ({ parameters }) => parameters.join(', '), 'long'],
      ['Owner', owner, 'minor'],
      ['Updated', (service) => relativeTime(service.updated_at), 'minor'],
      mayRun() && ['Actions', ({ name }) => h('a',
        { class: 'button', href: href('services', name), 'aria-label': `Run ${name}` }, 'Run…'),
      'actions'],
    ],
  });
}

export function servicesPage() {
  return [
    pageHeader('Services', { subtitle: 'Stored job files that run on demand or on a schedule' }),
    card({},
      filterBar(textFilter('q', 'Search services')),
      loaded(cluster.services(), ({ items }) =>
        paged(search(items, ({ name, user }) => [name, user]), serviceTable))),
  ];
}

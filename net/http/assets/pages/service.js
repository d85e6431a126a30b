// One service: a run form built from its parameters, and its job file.
import { field, form, input, select } from '../components/form.js';
import { startJob } from '../components/job-actions.js';
import { card, cardBody, emptyState, loaded, pageHeader } from '../components/layout.js';
import { snippet } from '../components/snippet.js';
import * as cluster from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { mayRun } from '../lib/session.js';
/** @import { Values } from '../components/form.js' */
/** @import { Parameter, ServiceDetail } from '../lib/cluster.js' */
/** @import { Route } from '../lib/router.js' */

// A field's name shadows the form element's property of that name, such as `remove`.
const FIELD_PREFIX = 'parameter-';

/** @param {Parameter} parameter */
function control({ name, type, required, default: value, allowed }) {
  const choices = type === 'bool' && allowed.length === 0 ? ['yes', 'no'] : allowed;
  if (choices.length === 0) {
    return input(FIELD_PREFIX + name, { type: type === 'number' ? type : 'text', required, value });
  }
  const all = choices.includes(value ?? '') ? choices : [value ?? '', ...choices];
  return select(FIELD_PREFIX + name, all.map((choice) => [choice, choice || 'Choose…']),
    { required, value });
}

/** @param {ServiceDetail} service */
function runForm(service) {
  /** @param {Values} values */
  async function submit(values) {
    const parameters = Object.fromEntries(
      service.parameters.map(({ name }) => [name, values[FIELD_PREFIX + name]]));
    await startJob(['services', service.name, 'run'], { parameters });
  }
  return form({ label: 'Run service', submit },
    service.parameters.length === 0 && h('p', { class: 'muted' }, 'This service has no parameters.'),
    service.parameters.map((parameter) => field(
      parameter.name + (parameter.required ? ' (required)' : ''), control(parameter), parameter.help)));
}

/** @param {Route} route */
export function servicePage({ id }) {
  return [
    pageHeader(id, { subtitle: 'Service' }),
    loaded(cluster.service(id), (service) => h('div', { class: 'halves' },
      card({ title: 'Run' }, mayRun()
        ? cardBody(runForm(service))
        : emptyState('Not permitted', 'Running a service needs the operator role.')),
      card({ title: 'Job file' }, cardBody(snippet(service.file))))),
  ];
}

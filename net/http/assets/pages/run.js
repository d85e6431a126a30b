// The form that runs a command.
import { field, form, input, textarea } from '../components/form.js';
import { card, cardBody, emptyState, pageHeader } from '../components/layout.js';
import { submitJob } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { href } from '../lib/router.js';
import { mayRun } from '../lib/session.js';
/** @import { Values } from '../components/form.js' */

/** @param {string} text */
function parseEnvironment(text) {
  return Object.fromEntries(text.split('\n').filter((line) => line.trim()).map((line) => {
    const [, name, value] = /^\s*([^=\s]+)=(.*)$/.exec(line) ?? [];
    if (!name) throw new Error(`The environment line “${line}” is not of the form NAME=value`);
    return [name, value];
  }));
}

/** @param {string} text */
function parseArray(text) {
  const [, first, last, step = 1] = /^(\d+)-(\d+)(?::(\d+))?$/.exec(text.trim()) ?? [];
  if (!first) throw new Error(`The array “${text}” is not a range such as 1-100 or 0-30:10`);
  return { first: Number(first), last: Number(last), step: Number(step) };
}

/** @param {Values} values */
async function submit({ command, labels, env, array, minutes, retries, priority, ...texts }) {
  const job = {
    ...texts,
    command: ['sh', '-c', command],
    constraints: labels && labels.split(/[\s,]+/).filter(Boolean),
    env: env && parseEnvironment(env),
    array: array && parseArray(array),
    timeout_ms: minutes && Number(minutes) * 60_000,
    retries: retries && Number(retries),
    priority: priority && Number(priority),
  };
  const given = Object.fromEntries(Object.entries(job).filter(([, value]) => value !== ''));
  location.hash = href('jobs', await submitJob(['jobs'], given));
}

function runForm() {
  return form({ label: 'Run job', submit },
    field('Command', textarea('command', { required: true, rows: 4 }),
      'Runs with sh -c. No files are copied, so its programs must exist on the worker.'),
    h('div', { class: 'fields' },
      field('Name', input('name'), 'Optional'),
      field('Worker labels', input('labels'), 'Optional, such as disk=ssd')),
    h('details', {}, h('summary', {}, 'More options'), h('div', { class: 'stack' },
      h('div', { class: 'fields' },
        field('Timeout in minutes', input('minutes', { type: 'number', min: 1 })),
        field('Retries', input('retries', { type: 'number', min: 0 })),
        field('Priority', input('priority', { type: 'number', min: 0 })),
        field('Group', input('group')),
        field('Directory', input('directory'), 'By default, a new empty one'),
        field('Array', input('array'), 'Values of $WITAN_INDEX, as 1-100')),
      field('Environment', textarea('env'), 'One NAME=value per line'))));
}

export function runPage() {
  return [
    pageHeader('Run a job', {}),
    h('div', { class: 'narrow' }, card({}, mayRun()
      ? cardBody(runForm())
      : emptyState('Not permitted', 'Running a job needs the operator role.'))),
  ];
}

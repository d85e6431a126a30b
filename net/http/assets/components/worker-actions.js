// A worker's state, and the actions that take it out of service and back.
import { apiUrl, send, sendTo } from '../lib/api.js';
import { duration, plural } from '../lib/format.js';
import { href } from '../lib/router.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { checkbox, field, input } from './form.js';
import { toast } from './toast.js';
/** @import { Worker } from '../lib/cluster.js' */

/** @param {Worker} worker */
export function workerState({ state, drained, enabled, gossip_state: gossip }) {
  if (state === 'disconnected' && gossip === 'left') return 'stopped';
  if (state === 'draining' && drained) return 'drained';
  return state === 'connected' && !enabled ? 'disabled' : state;
}

/** @type {(worker: Worker, action: string, result: string, body?: object) => Promise<void>} */
async function perform(worker, action, result, body) {
  const { unfetched_results: count } = await send('POST', ['workers', worker.id, action], body);
  const text = `Worker ${worker.name} is ${result}`;
  if (!count) toast('ok', text);
  else {
    toast('warn', `${text}. It may hold the only copy of ${plural(count, 'job result')}: `
      + `see witan node results ${worker.name}`);
  }
}

/** @param {Worker} worker */
function drain(worker) {
  confirmAction({
    title: `Drain ${worker.name}?`,
    text: `It has ${plural(worker.jobs, 'job')}, and gets no new ones until you enable it.`,
    fields: [
      field('Deadline in minutes', input('minutes', { type: 'number', min: 0 }),
        'Jobs that still run at the deadline are terminated. Leave it empty to let them finish.'),
      field('Reason', input('reason', { maxlength: 120 }), 'It is shown until you enable the worker.'),
    ],
    label: 'Drain worker',
    danger: true,
    submit: ({ minutes, reason }) => perform(worker, 'drain', 'draining', {
      ...(minutes ? { deadline_ms: Number(minutes) * 60_000 } : {}),
      ...(reason ? { reason } : {}),
    }),
  });
}

/** @param {Worker} worker */
function remove(worker) {
  confirmAction({
    title: `Remove ${worker.name}?`,
    text: 'Remove a worker only if it will not return. Its remaining jobs are lost.',
    fields: [checkbox('Remove it even if it has the only copy of job results', { name: 'force' })],
    label: 'Remove worker',
    danger: true,
    async submit({ force }) {
      await sendTo('DELETE', apiUrl(['workers', worker.id], force ? { force: 'true' } : {}));
      toast('ok', `Worker ${worker.name} was removed`);
      location.hash = href('workers');
    },
  });
}

/** @param {Worker} worker */
export function drainOrEnable(worker) {
  // A worker that offers no slots is listed as draining too, and enabling it would change nothing.
  if (worker.enabled && worker.state === 'draining' && worker.slots_total === 0 && !worker.drained) return null;
  return worker.enabled && worker.state !== 'draining' && !worker.drained
    ? button('Drain', () => drain(worker), { label: `Drain ${worker.name}` })
    : button('Enable', () => perform(worker, 'enable', 'enabled'), { label: `Enable ${worker.name}` });
}

/** @param {Worker} worker */
export function workerActions(worker) {
  const leaseMs = worker.lease_remaining_ms ?? 0;
  return [
    drainOrEnable(worker),
    worker.enabled && button('Disable', () => perform(worker, 'disable', 'disabled')),
    worker.state === 'disconnected' && button('Remove', () => remove(worker), {
      kind: 'danger',
      disabledReason: leaseMs > 0 && `Its jobs may still be running. Their lease ends in ${duration(leaseMs)}`,
    }),
  ];
}

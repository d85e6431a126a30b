// Switch-over, and recovery from a lost quorum.
import { send } from '../lib/api.js';
import { duration } from '../lib/format.js';
import { button } from './button.js';
import { confirmAction } from './dialog.js';
import { byName } from './filters.js';
import { checkbox, field, input, select } from './form.js';
import { notice } from './status.js';
import { toast } from './toast.js';
/** @import { Director, Replica } from '../lib/cluster.js' */

/** @param {Replica[]} standbys */
function switchOver(standbys) {
  /** @type {[string, string][]} */
  const choices = standbys.toSorted(byName).map(({ id, name }) => [id, name]);
  confirmAction({
    title: 'Switch to another director?',
    text: 'Scheduling pauses briefly while a standby takes over. Running jobs continue.',
    fields: [
      field('New director', select('to', [['', 'Any up-to-date standby'], ...choices])),
      checkbox('Switch even if the director’s own node is running jobs', { name: 'force' }),
    ],
    label: 'Switch over',
    async submit({ to, force }) {
      const change = await send('POST', ['director', 'switch-over'],
        { to: to || undefined, force: Boolean(force) });
      toast('ok', `The director is now ${change.to}, after ${duration(change.took_ms)}`);
    },
  });
}

/** @param {string[]} nodes */
async function reviewLoss(nodes) {
  if (nodes.length === 0) throw new Error('Select the voters that are lost');
  const { confirm, description } = await send('POST', ['director', 'confirm-loss'], { nodes });
  confirmAction({
    title: `Continue without ${nodes.join(', ')}?`,
    text: 'This cannot be undone. If these voters still run elsewhere, the cluster splits in two.',
    fields: [
      notice('warn', description),
      field('Type “lost” to confirm', input('word', { required: true, pattern: 'lost' })),
    ],
    label: 'Confirm loss',
    danger: true,
    async submit() {
      await send('POST', ['director', 'confirm-loss'], { nodes, confirm });
      toast('ok', 'The loss is confirmed, and a new generation is starting');
    },
  });
}

/** @param {Replica[]} voters */
function chooseLost(voters) {
  confirmAction({
    title: 'Which voters are permanently lost?',
    text: 'Restart them instead if you can. The next step shows whether data may be missing.',
    fields: voters.toSorted(byName).map(({ id, name }) => checkbox(name, { name: id, value: name })),
    label: 'Review',
    submit: (values) => reviewLoss(Object.values(values)),
  });
}

/** @param {Director} director */
export function directorActions({ state, name, members }) {
  const standbys = members.filter((member) => member.healthy && member.role === 'standby');
  const missing = members.filter((member) => member.votes && !member.healthy);
  const noQuorum = state === 'no-quorum' || state === 'loss-unconfirmed';
  const maySwitch = state === 'held' || (!noQuorum && name && standbys.length > 0);
  return [
    button('Confirm loss', () => chooseLost(missing), {
      kind: 'danger',
      disabledReason: state !== 'loss-unconfirmed' && (noQuorum
        ? 'The quorum was lost only just now. Wait to see whether the voters return'
        : 'This is only possible while the cluster has no quorum'),
    }),
    button('Switch over', () => switchOver(standbys), {
      kind: 'primary',
      disabledReason: !maySwitch && 'A switch-over needs a director and a healthy standby',
    }),
  ];
}

// The button that runs a calendar entry outside its schedule.
import { mayManage, mayRun } from '../lib/session.js';
import { button } from './button.js';
import { startJob } from './job-actions.js';
/** @import { CalendarEntry } from '../lib/cluster.js' */

/** @param {CalendarEntry} entry */
export function runNowButton(entry) {
  return mayRun() && button('Run now', () => startJob(['calendar', entry.name, 'run']), {
    label: `Run now: ${entry.name}`,
    disabledReason: !mayManage(entry) && 'Only the entry’s owner or an admin can do this',
  });
}

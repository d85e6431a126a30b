// When workers take no jobs: drains, failures and maintenance windows, from the history that the cluster keeps.
/** @import { AuditRecord, ClusterEvent, Drain, MaintenanceWindow, Worker } from './cluster.js' */

/**
 * Times are in milliseconds. `end` is Infinity until it is known.
 * @typedef {'drained' | 'down' | 'window'} OutageKind
 * @typedef {{kind: OutageKind, title: string, reason: string?, start: number, end: number}} Outage
 * @typedef {{drains: Drain[], audit: AuditRecord[], events: ClusterEvent[], windows: MaintenanceWindow[]}} History
 */

/** @type {(map: Map<string, Outage[]>, key: string, outage: Outage) => void} */
function add(map, key, outage) {
  if (!map.has(key)) map.set(key, []);
  map.get(key)?.push(outage);
}

/**
 * The drains that have ended, by worker name. A reboot ends a drain without an audit record, so only the last
 * drain before each `enable` is certain to have lasted until then.
 * @param {AuditRecord[]} audit newest first
 */
function pastDrains(audit) {
  /** @type {Map<string, Outage[]>} */
  const outages = new Map();
  /** @type {Map<string, number>} */
  const enabledAt = new Map();
  for (const { action, detail, time } of audit) {
    const name = detail?.split(' ')[0] ?? '';
    const end = enabledAt.get(name);
    if (action === 'enable') enabledAt.set(name, Date.parse(time));
    if ((action !== 'drain' && action !== 'disable') || end === undefined) continue;
    const title = action === 'drain' ? 'Drained' : 'Disabled';
    const reason = detail?.match(/ reason=(.*)/)?.[1] ?? null;
    add(outages, name, { kind: 'drained', title, reason, start: Date.parse(time), end });
    enabledAt.delete(name);
  }
  return outages;
}

/**
 * From each failure or departure until the node's return, by node id.
 * @param {ClusterEvent[]} events oldest first
 */
function absences(events) {
  /** @type {Map<string, Outage[]>} */
  const outages = new Map();
  for (const { kind, node_id: id, time } of events) {
    if (!id) continue;
    const last = outages.get(id)?.at(-1);
    if (kind === 'failed' || kind === 'left') {
      const reason = kind === 'failed' ? 'It stopped responding' : 'It was stopped';
      add(outages, id, { kind: 'down', title: 'Down', reason, start: Date.parse(time), end: Infinity });
    } else if ((kind === 'joined' || kind === 'restarted') && last?.end === Infinity) {
      last.end = Date.parse(time);
    }
  }
  return outages;
}

/** @type {(drain: Drain) => Outage} */
function currentDrain({ state, reason, changed_at: since }) {
  const title = state === 'disabled' ? 'Disabled' : 'Drained';
  return { kind: 'drained', title, reason, start: since ? Date.parse(since) : -Infinity, end: Infinity };
}

/** @type {(window: MaintenanceWindow) => Outage} */
function windowOutage({ name, reason, start_at: start, end_at: end }) {
  return { kind: 'window', title: `Window ${name}`, reason, start: Date.parse(start), end: Date.parse(end) };
}

/**
 * Returns a function that lists a worker's outages.
 * @type {(history: History, now: number) => (worker: Worker) => Outage[]}
 */
export function indexOutages({ drains, audit, events, windows }, now) {
  const byName = pastDrains(audit);
  const byId = absences(events);
  const ofAll = windows.filter(({ all }) => all).map(windowOutage);
  for (const drain of drains) {
    if (drain.id) add(byId, drain.id, currentDrain(drain));
  }
  for (const window of windows) {
    const outage = windowOutage(window);
    for (const name of window.workers ?? []) add(byName, name, outage);
  }
  return ({ id, name, state, last_contact_ms: silentMs }) => {
    const outages = [...byId.get(id) ?? [], ...byName.get(name) ?? [], ...ofAll];
    // This scheduler may have started after the failure, or have dropped its event.
    if (state === 'disconnected' && !outages.some(({ kind, end }) => kind === 'down' && end === Infinity)) {
      const start = now - (silentMs ?? 0);
      outages.push({ kind: 'down', title: 'Down', reason: 'It is not connected', start, end: Infinity });
    }
    return outages;
  };
}

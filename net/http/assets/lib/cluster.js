// The API's resources, with the fields that the dashboard uses. /openapi.json describes them all.
import { live } from './live.js';
/** @import { Resource } from './live.js' */
/** @import { Query } from './router.js' */

/**
 * @template T
 * @typedef {{items: T[], next_cursor: string?}} List
 */

/**
 * @typedef {{name: string, cluster: string, version: string, time: string, members: number,
 *   schedulers: number, director: string?, state: string?, health: string, problem: string?}} Status
 * @typedef {{health: string, condition: string, problem: string?, fix: string?}} Health
 * @typedef {{kind: string, severity: string, subject: string, node: string?, since: string?, deadline: string?,
 *   detail: string, remedy: string}} Problem
 * @typedef {{time: string, queued: number, running: number, succeeded: number,
 *   failed: number}} Sample
 * @typedef {{waiting: number, queued: number, running: number, workers: number,
 *   workers_connected: number, slots_used: number, slots_total: number, interval_ms: number,
 *   history: Sample[]}} Stats
 * @typedef {{id: string, name: string, address: string, roles: string[], zone: string?,
 *   state: string, labels: Record<string, string>, version: string?}} Member
 * @typedef {{id: string, name: string, address: string?, state: string, enabled: boolean,
 *   drained: boolean, slots_used: number, slots_total: number, jobs: number, kinds: Record<string, number>,
 *   cpu_percent_reserved: number?, cpu_percent_total: number?, memory_bytes_reserved: number?,
 *   memory_bytes_total: number?, resources_reserved: Record<string, number>,
 *   resources_total: Record<string, number>,
 *   last_contact_ms: number?, lease_remaining_ms: number?, gossip_state: string, version: string?,
 *   reason: string?}} Worker
 * @typedef {{id: string, name: string, role: string, votes: boolean, healthy: boolean,
 *   lag: number?, last_contact_ms: number?}} Replica
 * @typedef {{state: string, condition: string?, name: string?, generation: number, term: number,
 *   changed_at: string?, cause: string?, previous: string?, outage_ms: number?, fault_tolerance: string?,
 *   members: Replica[]}} Director
 * @typedef {{first: number, last: number, step: number, max_parallel: number?, total: number,
 *   waiting: number, running: number, succeeded: number, failed: number,
 *   cancelled: number?, errored: number?, remaining: number?}} JobArray
 * @typedef {{state: string, command: string[]?, worker: string?, attempt: number?,
 *   exit_code: number?, started_at: string?, ended_at: string?, name: string?}} Execution
 * @typedef {Execution & {step: number, options: string?, skippable: boolean?}} Step
 * @typedef {{state: string, succeeded: boolean?, unreachable: boolean}} Outcome
 * @typedef {Execution & Outcome & {id: string, worker_id: string?, reason: string?, failure: string?,
 *   user: string?, uid: number, priority: number, step: number?, step_count: number,
 *   submitted_at: string, array: JobArray?, array_id: string?, array_index: number?,
 *   kind: string?, line: string?, number: number?, account: string?, group: string?,
 *   fence: number?, restarts: number?}} Job
 * @typedef {Job & {signal: number?, cpu_time_ms: number?, peak_memory_bytes: number?, download: string?,
 *   results: string?, results_expire_at: string?,
 *   checkpoint_attempt: number?, checkpoint_bytes: number?, checkpoint_reason: string?,
 *   replication: string?, replication_reason: string?, expected_start_at: string?, start_is_estimate: boolean?,
 *   service: string?, attributes: Record<string, string>, actions: string[], columns: string[]?,
 *   values: Record<string, string>?}} JobDetail
 * @typedef {{type?: string, format?: string, description: string, enum?: string[], $ref?: string,
 *   properties: Record<string, Schema>}} Schema
 * @typedef {{summary: string, workers: {id: string, name: string, reason: string?,
 *   slots_used: number, slots_total: number}[]}} Explanation
 * @typedef {{name: string, parameters: string[], step_count: number, updated_at: string,
 *   user: string?, uid: number}} Service
 * @typedef {{name: string, type: string, required: boolean, default: string?, allowed: string[],
 *   help: string?}} Parameter
 * @typedef {{name: string, file: string, parameters: Parameter[]}} ServiceDetail
 * @typedef {{name: string, cron: string, timezone: string, service: string?, paused: boolean,
 *   next_at: string?, last_at: string?, last_job: string?, reason: string?, user: string?,
 *   uid: number}} CalendarEntry
 * @typedef {CalendarEntry & {file: string?, parameters: Record<string, string>, catchup: string,
 *   overlap: boolean}} CalendarDetail
 * @typedef {{id: string, time: string, kind: string, node: string?, node_id: string?,
 *   address: string?, detail: string?}} ClusterEvent
 * @typedef {{time: string, user: string?, uid: number, node: string?, action: string,
 *   detail: string?}} AuditRecord
 * @typedef {{attempt: number, step: number, worker: string?, worker_id: string?, started_at: string?,
 *   duration_ms: number?, cause: string?, exit_code: number?, note: string?}} Attempt
 * @typedef {{state: 'reserved' | 'running' | 'ended', job_id: string, name: string, array_index: number?,
 *   owner: string, worker_id: string, attempt: number?, step: number?, start_at: string, end_at: string?,
 *   cause: string?, worker_percent?: number?}} Activity
 * @typedef {{id: string?, state: string, changed_at: string?, reason: string?}} Drain
 * @typedef {{name: string, start_at: string, end_at: string, reason: string?, all: boolean,
 *   workers: string[]?}} MaintenanceWindow
 * @typedef {{id: string, cpu_percent: number?, memory_percent: number?}} Load
 * @typedef {{day: string?, days: number, owner: string?, worker: string?, jobs: number, attempts: number,
 *   wait_ms: number, run_ms: number, reserved_cpu_ms: number, used_cpu_ms: number,
 *   reserved_memory_mib_s: number, used_memory_mib_s: number, reserved_gpu_ms: number}} Usage
 * @typedef {{name: string, role: string, account: string?, created_at: string}} Login
 * @typedef {Login & {sessions: number}} User
 * @typedef {Login & {creator: string?, expires_at: string?}} Token
 * @typedef {{name: string, policy: string, constraints: string[]?, members: {name: string, priority: number?}[]?,
 *   workers: number, active_jobs: number, max_active: number?, packs_gpus: boolean?}} Group
 * @typedef {'running' | 'queued' | 'cpu_percent' | 'memory_bytes' | 'priority' | 'stored_files_bytes' |
 *   'default_memory_bytes' | 'default_timeout_ms' | 'max_timeout_ms' | 'weight'} LimitName
 * @typedef {Record<LimitName, number?> & {owner: string, key: string, own: string[], weight: number,
 *   resources: Record<string, number>?, resources_used: Record<string, number>?, running_used: number?,
 *   queued_used: number?, cpu_percent_used: number?, memory_bytes_used: number?, fair_share: boolean,
 *   half_life_ms: number?, share_permille: number?, use_permille: number?}} Limits
 * @typedef {{id: string, role: string, used: number, uses_left: number?, created_at: string, expires_at: string?,
 *   creator: string?, certified_labels: Record<string, string>?, login_user_count: number?}} Invite
 */

const CLOCK_TOLERANCE_MS = 3000; // smaller differences may be latency
let clockOffsetMs = 0;

/** The time by the scheduler's clock. */
export const now = () => Date.now() + clockOffsetMs;

/** @param {Status} current */
function setClock(current) {
  const offsetMs = Date.parse(current.time) - Date.now();
  clockOffsetMs = Math.abs(offsetMs) > CLOCK_TOLERANCE_MS ? offsetMs : 0;
}

/** @type {() => Resource<Status>} */
export const status = () => live(['status'], { lane: 'status', onData: setClock });
/** @type {() => Resource<{components: {schemas: Record<string, Schema>}}>} */
export const openapi = () => live(['..', 'openapi.json'], { intervalMs: 600_000 });
/** @type {() => Resource<Health>} */
export const health = () => live(['health'], { lane: 'status' });
/** @type {() => Resource<List<Problem>>} */
export const problems = () => live(['problems'], { lane: 'status' });
/** @type {() => Resource<Stats>} */
export const stats = () => live(['stats']);
/** @type {() => Resource<Director>} */
export const director = () => live(['director'], {
  onData: (data) => data.members.forEach((/** @type {Replica} */ replica) => { replica.name ??= replica.id; }),
});
/** @type {(view: string) => Resource<List<Member>>} */
export const members = (view) => live(['members'], { query: { view }, allPages: true });
/** @type {() => Resource<List<ClusterEvent>>} */
export const events = () => live(['events'], { allPages: true });
/** @type {() => Resource<List<Worker>>} */
export const workers = () => live(['workers'], { query: { limit: 1000 }, allPages: true });
/** @type {(name: string) => Resource<Worker>} */
export const worker = (name) => live(['workers', name]);
/** @type {(query: Query) => Resource<List<Job>>} */
export const jobs = (query) => live(['jobs'], { query });
/** @type {(query: Query) => Resource<List<Job>>} */
export const allJobs = (query) => live(['jobs'], { query: { ...query, limit: 1000 }, allPages: true, name: 'all' });
/** @type {(query: Query) => Resource<List<Job>>} The states in which an array can be after some elements have run. */
export const startedJobs = (query) => live(['jobs'], {
  query: { ...query, state: 'executing,stopping,stopped', limit: 1000 },
  allPages: true,
  itemsMax: 10_000,
  name: 'started',
});
/** @type {(id: string, intervalMs?: number) => Resource<Outcome>} */
export const outcome = (id, intervalMs) => live(['jobs', id, 'wait'], { query: { timeout_ms: 0 }, intervalMs });
/** @type {(id: string) => Resource<JobDetail>} */
export const job = (id) => live(['jobs', id]);
/** @type {(id: string) => Resource<List<Step>>} */
export const steps = (id) => live(['jobs', id, 'steps']);
/** @type {(id: string) => Resource<Explanation>} */
export const explanation = (id) => live(['jobs', id, 'why'], { intervalMs: 5000 });
/** @type {() => Resource<List<Service>>} */
export const services = () => live(['services'], { allPages: true });
/** @type {(name: string) => Resource<ServiceDetail>} */
export const service = (name) => live(['services', name]);
/** @type {() => Resource<List<CalendarEntry>>} */
export const calendar = () => live(['calendar'], { allPages: true });
/** @type {(name: string) => Resource<CalendarDetail>} */
export const calendarEntry = (name) => live(['calendar', name]);
/** @type {(query: Query) => Resource<List<AuditRecord>>} */
export const audit = (query) => live(['audit'], { query });
/** @type {(id: string) => Resource<List<Attempt>>} */
export const attempts = (id) => live(['jobs', id, 'attempts']);
/** @type {() => Resource<List<AuditRecord>>} */
export const wholeAudit = () => live(['audit'], { query: { limit: 1000 }, allPages: true, intervalMs: 5000 });
/** @type {(since: string) => Resource<List<Activity>>} */
export const activity = (since) =>
  live(['activity'], { query: { since }, allPages: true, itemsMax: 50_000, intervalMs: 5000 });
/** @type {() => Resource<List<Drain>>} */
export const drains = () => live(['drains'], { allPages: true, intervalMs: 5000 });
/** @type {() => Resource<List<MaintenanceWindow>>} */
export const windows = () => live(['windows'], { allPages: true, intervalMs: 5000 });
/** @type {() => Resource<List<Load>>} */
export const load = () => live(['load'], { allPages: true, intervalMs: 5000 });
/** @type {(by: string, query: Query) => Resource<List<Usage>>} Each request reads all rows of the period. */
export const usage = (by, query) =>
  live(['usage'], { query: { ...query, by, limit: 1000 }, name: by, allPages: true, intervalMs: 30_000 });
/** @type {() => Resource<List<User>>} */
export const users = () => live(['users'], { allPages: true });
/** @type {() => Resource<List<Token>>} */
export const tokens = () => live(['tokens'], { allPages: true });
/** @type {() => Resource<List<Group>>} */
export const groups = () => live(['groups'], { allPages: true });
/** @type {() => Resource<List<Limits>>} The first item has the defaults. */
export const limits = () => live(['limits'], { allPages: true });
/** @type {() => Resource<List<Invite>>} */
export const invites = () => live(['invites'], { allPages: true });

/* The director's worker table. Registration and admin state (drain, disable) come from the store.
 * Connection state and last contact are in memory only; each new director rebuilds them.
 *
 * Invariants:
 *  1. Entries are unique and sorted by id. No ordering depends on addresses.
 *  2. An attached worker is registered, or about to be, and has a peer to send to.
 *  3. A lease counts as expired only 1.1 * lease + 200 ms after the last event that could have
 *     started one: this director's start, an attach, a lease grant or an assignment. Clock rates
 *     are assumed to differ by at most 5%. The same margin applies to a restart grace lease,
 *     to an attempt's grace and to an extension.
 *  4. Every worker that wants a lease is in the lease queue. Fence tokens never decrease along the
 *     queue, and requests without a fence come last. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/machine/event.h"
#include "core/machine/notification.h"
#include "core/proto/node_info.h"
#include "sched/director/model/allocation.h"
#include "sched/director/model/worker_parts.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/worker_reboot.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/state/kv.h"

#define PREASSIGNED_MAX        16u /* per worker */

#define GPU_ONLY_LABEL         "gpu_only"
#define GPU_ONLY_REASON        "kept for GPU jobs (label " GPU_ONLY_LABEL ")"
#define SCHEDULERS_ONLY_REASON "distributed_execution = no keeps jobs on schedulers"

struct job_entry;    /* sched/director/model/job_index.h */
struct window_table; /* sched/director/model/window_table.h */
struct worker_group; /* sched/director/model/worker_group.h */

/* A worker's session with this director. The allowed transitions are in worker_table.c. */
enum worker_session {
	WORKER_SESSION_DETACHED,
	WORKER_SESSION_ATTACHING, /* the response to its attach request waits for its registration */
	/* In the remaining states it is accepted: the response was sent, and commands may follow. */
	WORKER_SESSION_RECONCILED,  /* its inventory agrees with the job index */
	WORKER_SESSION_UNCONFIRMED, /* its inventory may be from an agent that has exited */
	/* Its inventory must be reconciled again, for example because one of its jobs had an
	 * uncommitted change when it attached. */
	WORKER_SESSION_MUST_REATTACH,
};

enum lease_request_state {
	LEASE_REQUEST_NONE,
	LEASE_REQUEST_QUEUED,
	LEASE_REQUEST_WITHDRAWN, /* its session has ended, but it is still in the lease queue */
};

/* An operator's decision about the jobs that a removed worker came back with. */
enum stale_job_decision {
	STALE_JOBS_UNDECIDED,
	STALE_JOBS_RESTORE,
	STALE_JOBS_DISCARD,
};

/* Any file may read a member. Only worker_table.c assigns it, unless WORKER_WRITERS in
 * test/tidy/design_rules.py names another file. */
struct worker_entry {
	struct id id;

	/* From gossip. */
	bool is_worker;
	bool is_scheduler;
	bool is_spare;    /* a worker with a scheduler's certificate */
	bool is_gpu_only; /* by GPU_ONLY_LABEL */
	enum member_state member_state;
	char name[NAME_MAX_LEN + 1];
	char version[VERSION_MAX_LEN + 1];
	struct addr addr;
	char zone[NAME_MAX_LEN + 1];
	char *labels; /* `k=v,k=v`, or NULL */
	bool has_node_info;
	uint64_t gossip_boot;

	/* From the replicated state. */
	bool registered;
	uint8_t machine_boot[16];
	uint64_t registered_us;
	struct worker_admin_state admin;
	struct worker_absence absence;
	struct worker_expiry_delay expiry;
	struct worker_reboot reboot;
	uint32_t extension_ms;
	bool extends_own_for_outage;
	bool is_working_scheduler;
	bool role_is_held;         /* this director holds its role for it */
	struct resources capacity; /* see job_index_resize_worker */
	char *certified_labels;    /* `k=v,k=v`, or NULL; independent of `registered` */
	/* Uncommitted changes to its record. It gets no new jobs until they commit. */
	uint32_t pending_writes;

	/* Digest of the trust bundle that it last reported as saved, or 0. */
	uint64_t saved_bundle;

	/* Session with this director. */
	enum worker_session session; /* change it with worker_entry_move_session() */
	struct worker_backoff backoff;
	struct worker_attach_outcome attach;
	char *keeper_problem;    /* why it could not ask its keeper at its last attach, or NULL */
	bool restarting;         /* its agent announced a restart */
	bool needs_announcement; /* the director's announcement may have been lost */
	struct peer peer;        /* `link` is 0 unless a link is open */
	uint64_t boot;
	uint64_t attach_serial;  /* of the latest attach request in `boot` */
	uint64_t confirmed_boot; /* an unconfirmed boot that proved to be alive */
	enum stale_job_decision stale_decision;
	uint32_t slots;
	struct slot_limit *slot_limit; /* NULL unless jobs have crowded it */
	/* The cluster-wide settings that differ, as text, or NULL. */
	char *config_mismatch;
	bool attached_with_attempts;
	uint32_t capabilities; /* EXEC_CAP_* bits */
	bool unhealthy;
	uint32_t finishing_slots; /* while it is unhealthy, for jobs whose workdir it has */
	bool runs_jobs;           /* as in its attach request */
	char *self_test_detail;   /* NULL unless the self-test found a problem */
	struct own_jobs_only *own_jobs_only; /* NULL unless it cannot run some jobs of others */
	/* The keys of the owners for whom its prolog has failed since it attached. It attaches again
	 * when one passes. */
	char **refused_owners;
	uint32_t refused_owner_count, refused_owner_capacity;
	uint64_t last_contact_us;
	uint64_t lease_start_us; /* latest time at which a lease could have started */
	struct worker_own_leases own_leases;
	struct last_grant last_grant;
	/* Latest expiry of a restart grace lease, or 0. */
	uint64_t grace_until_us;
	uint64_t grace_horizon_us; /* see sched/director/control/workers/outage_grace.h */
	struct worker_extension extension;
	bool powered_off; /* an admin has told this director so, and it has not attached since */
	struct worker_sole_results sole_results;
	uint64_t move_round;         /* see sched/shared/proto/results/result_moves.h */
	uint64_t leave_round;        /* see struct worker_admin_request */
	bool has_sole_files;         /* see holders_mark_workers() */
	uint64_t lease_requested_us; /* by the worker's clock */
	struct worker_samples samples;
	uint64_t lease_fence; /* fence that must complete before the grant, or 0 */
	enum lease_request_state lease_request;
	TAILQ_ENTRY(worker_entry) lease_link;
	uint32_t schema_version; /* highest version that the worker supports */
	struct worker_spool_room spool;
	uint64_t packing_pause_end_us; /* 0 for none; see control/results/packing_pauses.h */

	/* Assigned jobs, maintained by the job index. */
	LIST_HEAD(, job_entry) jobs;
	uint32_t used_slots;
	uint32_t always_count; /* jobs with `always`, which use no slot */
	uint32_t vacated_jobs; /* those that use no slot any more; see job_index_vacate() */
	/* How many of used_slots still wait for a real slot
	 * (sched/director/control/workers/preassign.c). */
	uint32_t preassigned;
	uint64_t preassign_progress_us; /* when those last made progress */
	uint32_t short_attempts;        /* consecutive attempts that ended quickly */
	/* Queued jobs whose shared workdir is on this worker. */
	LIST_HEAD(, job_entry) pinned_jobs;
	LIST_ENTRY(worker_entry) pinned_link;
	bool in_pinned_list;
	struct worker_allocations allocations;

	/* For the planner. */
	struct worker_as_planned planned;
	uint32_t table_index;        /* as of the last snapshot */
	struct worker_hold holds[2]; /* from ordinary jobs, and from preemptible ones */
	uint64_t gang_wait_us;       /* see gangs_task_ended(); 0 if it does not wait */
};

enum result_shortage {
	SHORTAGE_NONE,
	SHORTAGE_OWNER_QUOTA,
	SHORTAGE_WORKER_QUOTA,
	SHORTAGE_RECORDS,
	SHORTAGE_OUTPUT,
	SHORTAGE_OUTPUT_RECORDS,
	SHORTAGE_PACKED_RESULTS,
	SHORTAGE_PACKING_PAUSE,
};

/* An owner whose jobs get no room for their results, or their unread output, on one worker. */
struct full_quota {
	struct id worker;
	uint32_t owner_hash;
	enum result_shortage shortage; /* for results */
	bool admits_dependents;        /* it would not be full without the inputs */
	bool blocks_packing; /* until the results of an earlier packing job have gone, or are copied */
	bool is_mostly_checkpoints;
	bool is_output_full;
	bool output_fills_disk; /* it is also far beyond that quota */
};

/* Starts as zero. */
struct full_quotas {
	struct full_quota *items; /* sorted by worker, then by owner */
	uint32_t count, capacity;
};

/* The records of one owner's needed results. */
struct owner_records {
	uint32_t owner_hash;
	uint64_t bytes, bytes_max;
};

struct worker_table {
	const struct kv *map;          /* has the certified labels of new entries; may be NULL */
	struct worker_entry **entries; /* sorted by id */
	uint32_t count;
	uint32_t capacity;
	char incompatible_reason[CONFIG_DIFF_MAX + 16]; /* describes the latest mismatch */
	/* Workers with pinned jobs. Those that have none left are removed lazily. */
	LIST_HEAD(, worker_entry) pinned;
	uint32_t schema_version;                /* of the state; workers below it get no new jobs */
	TAILQ_HEAD(, worker_entry) lease_queue; /* in order of request */
	/* Incremented when entries, their attributes, what they offer, or the groups change. */
	uint64_t version;
	struct worker_group **groups; /* `all`, then the others by name */
	uint32_t group_count;
	struct window_table *windows; /* borrowed; NULL unless there is a maintenance window */
	/* Owners whose jobs get no worker if they save results. Sorted by hash. */
	struct owner_records *full_records;
	uint32_t full_record_count;
	struct full_quotas full_quotas;
	bool schedulers_only; /* distributed_execution = no */
};

/* True from its attach request until it disconnects. */
static inline bool worker_entry_is_attached(const struct worker_entry *worker)
{
	return worker->session != WORKER_SESSION_DETACHED;
}

/* True once its attach request has been answered. */
static inline bool worker_entry_is_accepted(const struct worker_entry *worker)
{
	return worker_entry_is_attached(worker) && worker->session != WORKER_SESSION_ATTACHING;
}

static inline bool worker_entry_must_reattach(const struct worker_entry *worker)
{
	return worker->session == WORKER_SESSION_MUST_REATTACH;
}

/* A link can be open before the worker attaches, and between two sessions. */
static inline bool worker_entry_is_linked(const struct worker_entry *worker)
{
	return worker->peer.link != 0;
}

static inline bool worker_entry_is_draining(const struct worker_entry *worker)
{
	return worker_admin_is_draining(&worker->admin);
}

/* A drain or a reboot waits for its jobs to end. */
static inline bool worker_entry_awaits_idle(const struct worker_entry *worker)
{
	return worker_entry_is_draining(worker) || reboot_state_takes_no_jobs(worker->reboot.state);
}

static inline bool worker_entry_is_disabled(const struct worker_entry *worker)
{
	return worker_admin_is_disabled(&worker->admin);
}

void worker_table_init(struct worker_table *table);
void worker_table_fini(struct worker_table *table);
/* Clients see these jobs as queued, although they hold a slot. */
uint32_t worker_table_count_preassigned(const struct worker_table *table);
struct worker_entry *worker_table_find(const struct worker_table *table, struct id id);
/* Whether a worker that once had a job is neither registered nor attached. */
bool worker_table_is_removed(const struct worker_table *table, struct id id);
/* Find or create an entry. Returns NULL if all WORKER_TABLE_MAX entries are in use. */
struct worker_entry *worker_table_add(struct worker_table *table, struct id id);
/* Free the entry unless the worker is registered, connected, alive in gossip or still
 * referenced. */
void worker_table_remove_if_unused(struct worker_table *table, struct worker_entry *worker);
/* Index of the first entry whose id is greater than `after`, or `count`. */
uint32_t worker_table_upper_bound(const struct worker_table *table, struct id after);

/* True if every attached worker supports the version. With `require_all_attached`, every live
 * worker must also be attached. */
bool worker_table_supports_schema(const struct worker_table *table, uint32_t schema_version,
				  bool require_all_attached);
/* Add the worker to the table's `pinned` list, unless it is there. */
void worker_table_list_pinned(struct worker_table *table, struct worker_entry *worker);

static inline bool worker_entry_has_pinned_jobs(const struct worker_entry *worker)
{
	return !LIST_EMPTY(&worker->pinned_jobs);
}

/* Apply a gossip update. Returns true if an attribute used by constraints changed; the caller must
 * then increment the table's version. */
bool worker_entry_update_member(struct worker_entry *worker, enum member_state state,
				const struct node_info *info);
/* Read the worker's certified labels from the table's map. */
void worker_table_load_certified(struct worker_table *table, struct worker_entry *worker);
/* An empty `reason` clears the mismatch. */
void worker_table_set_config_mismatch(struct worker_table *table, struct worker_entry *worker,
				      const char *reason);
void worker_entry_attach(struct worker_entry *worker, const struct attach_request *attach,
			 const struct peer *peer, uint64_t now_us);
void worker_table_set_capacity(struct worker_table *table, struct worker_entry *worker,
			       const struct resources *capacity);
/* True if a job that fits only this worker should wait for it, even if it is away. */
bool worker_entry_has_capacity(const struct worker_entry *worker);
/* Call after a change to the worker's capacity or allocations. */
static inline void worker_entry_refresh_room(struct worker_entry *worker)
{
	allocations_refresh(&worker->allocations, &worker->capacity);
}

static inline uint32_t worker_entry_job_count(const struct worker_entry *worker)
{
	return worker->used_slots + worker->always_count + worker->vacated_jobs;
}

void worker_entry_move_session(struct worker_entry *worker, enum worker_session next);
void worker_entry_detach(struct worker_entry *worker);
/* True if the worker is attached and its inventory has been fully checked against the job index. */
bool worker_entry_is_reconciled(const struct worker_entry *worker);
/* For an attached worker. It then gets no new jobs. */
bool worker_entry_has_outdated_keeper(const struct worker_entry *worker);
/* It is running a release whose nodes are refused. */
bool worker_entry_is_too_old(const struct worker_entry *worker);
enum worker_status worker_entry_status(const struct worker_table *table,
				       const struct worker_entry *worker);

/* True if gossip lists the node as alive or suspect. */
bool worker_entry_is_live(const struct worker_entry *worker);
/* True if the worker shut down gracefully and has not returned. */
bool worker_entry_has_left(const struct worker_entry *worker);
/* True if the worker appears in listings. A scheduler's built-in worker is normally hidden if it
 * has no slots. */
bool worker_entry_is_listed(const struct worker_entry *worker);
/* True if the worker is draining and has no assigned or pinned jobs. */
bool worker_entry_is_drained(const struct worker_entry *worker);
/* worker_entry_status_reason explains the status to operators. It returns `out`, which is empty if
 * there is nothing to report. */
#define WORKER_ENTRY_REASON_MAX 224u
const char *worker_entry_status_reason(const struct worker_table *table,
				       const struct worker_entry *worker,
				       char out[WORKER_ENTRY_REASON_MAX]);
/* True if the worker may get new jobs, regardless of free slots. */
bool worker_entry_is_schedulable(const struct worker_table *table,
				 const struct worker_entry *worker);
/* Connected and enabled. One whose only fault is its prolog counts too, for other owners' jobs. */
bool worker_entry_takes_new_jobs(const struct worker_table *table,
				 const struct worker_entry *worker);
/* Schedulable, with an unused slot. */
bool worker_entry_has_free_slot(const struct worker_table *table,
				const struct worker_entry *worker);
/* Connected and enabled, with every slot in use. */
bool worker_entry_is_full(const struct worker_table *table, const struct worker_entry *worker);
/* True if a job may be assigned beyond the worker's slots, to start when one is free. This is
 * allowed only while its jobs are short, so that the wait is too. */
bool worker_entry_can_preassign(const struct worker_table *table,
				const struct worker_entry *worker);
/* How many next steps of jobs whose workdir it has the worker can run at once. Disabled, draining and
 * unhealthy workers still finish such jobs; a draining one runs them one at a time. */
uint32_t worker_entry_pinned_slots(const struct worker_table *table,
				   const struct worker_entry *worker);
/* A short phrase for why the worker cannot take a job now, or NULL if it can. */
const char *worker_entry_reject_reason(const struct worker_table *table,
				       const struct worker_entry *worker);
/* The operator's reason or the worker's own, if it is out of service for one. Otherwise NULL. */
const char *worker_entry_reject_detail(const struct worker_entry *worker);
/* Utilization of its scarcest resource if it had that many jobs, in thousandths. */
uint32_t worker_entry_load(const struct worker_entry *worker, uint32_t used_slots);
/* Pause assignments after the worker rejected one. `shortage` describes a resource that the machine
 * lacks, or is empty. Shortages tend to last, so their backoff doubles each time until an attempt
 * starts there. */
void worker_entry_start_backoff(struct worker_entry *worker, const char *shortage, uint64_t now_us);
void worker_entry_end_backoff(struct worker_entry *worker);
/* The worker has given back a job of this owner because its prolog fails. */
void worker_entry_add_refused_owner(struct worker_entry *worker, const char *key);
/* Record what its attach request says about that. */
void worker_table_set_own_jobs_only(struct worker_table *table, struct worker_entry *worker,
				    const struct own_jobs_only *limit);
bool worker_entry_refuses_owner(const struct worker_entry *worker, const char *key);
/* The name, or the id if the name is unknown. Returns `out`. */
const char *worker_entry_name(const struct worker_entry *worker, char out[NAME_MAX_LEN + 1]);
/* When the worker will have missed two lease renewals, and counts as partitioned or hung. By then
 * it has also given up on this director. */
uint64_t worker_entry_contact_deadline_us(const struct worker_entry *worker, uint32_t lease_ms);
/* When a lease that started by `start_us` has certainly expired (invariant 3). */
uint64_t lease_end_us(uint64_t start_us, uint32_t lease_ms);
/* When its lease expires unless it is renewed. Attempts may outlast that: see
 * leases_attempt_expiry_us(). */
uint64_t worker_entry_lease_expiry_us(const struct worker_entry *worker, uint32_t lease_ms);
/* Queue a lease request, replacing any earlier one from this worker. */
void worker_table_request_lease(struct worker_table *table, struct worker_entry *worker,
				uint64_t lease_requested_us);
/* Make all requests without a fence wait for `token`. */
void worker_table_set_lease_fence(struct worker_table *table, uint64_t token);
/* Pop the next worker that waited for this fence, or return NULL. Fences complete in order. */
struct worker_entry *worker_table_pop_fenced(struct worker_table *table, uint64_t token);
/* Record that a lease may start now. */
void worker_entry_renew_lease(struct worker_entry *worker, uint64_t now_us);
/* The same for a lease of admin.restart_grace_ms. */
void worker_entry_renew_grace(struct worker_entry *worker, uint64_t now_us);

/* Back off without setting a new end for the backoff. */
void worker_entry_pause_assignments(struct worker_entry *worker);
/* An attempt has started there, so the next shortage gets the shortest backoff. */
void worker_entry_reset_backoff_length(struct worker_entry *worker);
/* The replicated state lists the node as a scheduler. */
void worker_entry_mark_scheduler(struct worker_entry *worker);
/* For a node that gossip has not told of yet. */
void worker_entry_set_name(struct worker_entry *worker, const char name[NAME_MAX_LEN + 1]);
/* The worker may hold a lease until then. */
void worker_entry_extend_grace(struct worker_entry *worker, uint64_t until_us);
void worker_entry_record_contact(struct worker_entry *worker, uint64_t now_us);
void worker_entry_set_peer(struct worker_entry *worker, const struct peer *peer);
void worker_entry_forget_link(struct worker_entry *worker);
/* The next attach resets what these four record. */
void worker_entry_set_needs_announcement(struct worker_entry *worker, bool is_needed);
void worker_entry_mark_restarting(struct worker_entry *worker);
void worker_entry_set_powered_off(struct worker_entry *worker, bool is_off);
void worker_entry_count_short_attempt(struct worker_entry *worker);

void worker_entry_forget_short_attempts(struct worker_entry *worker);
/* Copies `problem`. NULL clears it. */
void worker_entry_set_keeper_problem(struct worker_entry *worker, const char *problem);
/* The agent's current boot has proved to be alive. */
void worker_entry_confirm_boot(struct worker_entry *worker);
void worker_entry_forget_confirmed_boot(struct worker_entry *worker);
void worker_entry_decide_stale_jobs(struct worker_entry *worker, enum stale_job_decision decision);
void worker_entry_set_samples(struct worker_entry *worker, const struct worker_samples *samples);
void worker_entry_forget_stuck_count(struct worker_entry *worker);
void worker_entry_set_table_index(struct worker_entry *worker, uint32_t index);

typedef bool worker_filter(const struct worker_entry *worker);

/* Count the workers that match `text` and pass `filter` (NULL for all), and store the first in
 * `out`. `text` must not be empty. Of several with one name, replaced workers are not counted.
 *
 * Text that could be a name or an id prefix is an id prefix from SHORT_ID_LEN characters, because a
 * node chooses its own name. Shorter text is a name if it differs from any node's only in digits. */
uint32_t worker_table_match_name(const struct worker_table *table, const char *text,
				 worker_filter *filter, struct worker_entry **out);
uint32_t worker_table_match_id_prefix(const struct worker_table *table, const char *text,
				      worker_filter *filter, struct worker_entry **out);
/* True if the worker is gone and exactly one running node has its name, as after a reinstall. */
bool worker_table_is_replaced(const struct worker_table *table, const struct worker_entry *worker);
/* A replaced worker with this name that is still registered, or NULL. */
struct worker_entry *worker_table_find_replaced(const struct worker_table *table, const char *name);
/* Match by name, or by id prefix if no name matches. */
uint32_t worker_table_find_by_name(const struct worker_table *table, const char *text,
				   worker_filter *filter, struct worker_entry **out);

/* Iteration over the workers that may have pinned jobs. */
static inline struct worker_entry *worker_table_first_pinned(const struct worker_table *table)
{
	return LIST_FIRST(&table->pinned);
}

static inline struct worker_entry *worker_table_next_pinned(const struct worker_entry *worker)
{
	return LIST_NEXT(worker, pinned_link);
}

/* Take a worker that has no pinned jobs off that list. */
void worker_table_unlist_pinned(struct worker_table *table, struct worker_entry *worker);

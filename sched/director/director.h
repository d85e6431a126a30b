/* The director: the active scheduler. It accepts jobs, assigns them to workers and records results.
 *
 * This core does no I/O and runs on every scheduler. On a standby it only keeps its indexes up to
 * date from applied batches, so that it can take over at once. Durable state is in the store's map.
 * Worker sessions are in memory only, and each new director rebuilds them.
 *
 * In:  notifications from the store, gossip and the node; link events; time zone files; client
 *      requests; and workers' attach requests, reports and lease requests.
 * Out: commit, fence and leadership requests to the store; NOTIFY_STOPPED; responses to clients;
 *      and the messages of sched/shared/proto/messages/worker_protocol.h.
 *
 * Invariants:
 *  1. A client gets a job id only after the job is durable. One idempotency key yields one job.
 *  2. An assignment is sent only after it has committed, and under the epoch being served.
 *  3. Only the current attempt's result is recorded, and only once. The worker may forget a result
 *     only after that.
 *  4. The next attempt starts only after the previous one has certainly ended: 1.1 x its lease,
 *     grace or extension + 200 ms have passed, its worker's machine has rebooted, a complete
 *     inventory does not list it, or an admin says that the machine is powered off.
 *  5. A lease is granted only after a fence that started after the request arrived. A grace or an
 *     extension is committed first.
 *  6. A worker never runs more attempts than it has slots. One that offers none still finishes the
 *     jobs whose workdir it has.
 *  7. State with an unsupported schema version is not acted upon: the node exits.
 *  8. A director that has stopped serving sends no more commands. Its pending batches are rolled
 *     back and never reported as successful.
 *  9. Nothing new is assigned while a `held` record reserves the role for another node.
 * 10. Nothing new is assigned to a worker whose record marks it as disabled or draining. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/reboot_plan.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/state/kv.h"

struct credentials;
struct director;
struct policy;
struct sole_file_search;

/* Where a default is given, 0 selects it. */
struct director_config {
	struct id self;
	uint64_t boot; /* increases with every start of this node */
	uint64_t seed;
	uint32_t schema_version;  /* highest supported; default SCHEMA_LATEST */
	uint32_t uid;             /* the user that this node runs as */
	const uint8_t *store_key; /* encrypts backups; borrowed */

	/* Borrowed from the node. Without credentials, the director manages no keys. */
	const struct credentials *credentials;
	const uint8_t *new_ca_secret; /* 32 random bytes, in case it converts the cluster */
	const uint8_t *salt_seed;     /* 32 more, for new keys */

	/* Optional, and borrowed: this node's own values for the cluster's policy. With it, the policy
	 * sets those members below that have a setting in core/config/policy.h. */
	const struct policy *own_policy;
	bool lacks_stored_policy; /* set by the director while it goes by `own_policy` alone */

	uint32_t lease_ms;                /* default 60 s */
	uint32_t restart_grace_ms;        /* lease during an agent restart; 0 for a normal one */
	uint32_t outage_grace_ms;         /* longest grace of an attempt; 0 for none */
	uint32_t planned_outage_grace_ms; /* length of a lease extension; 0 for none */
	uint32_t long_running_after_s;    /* default one day */
	uint32_t worker_expiry_s;         /* absence after which a worker is removed; 0 for never */
	uint32_t max_lost_attempts;       /* a job that has lost this many fails; 0 for no limit */

	/* For jobs that do not set their own. */
	uint32_t kill_after_ms; /* capped at half a lease */
	uint64_t max_output;    /* bytes per stream; 0: unlimited */

	/* Submissions are refused beyond these. */
	bool schedulers_only; /* distributed_execution = no */
	uint32_t jobs_max;    /* active jobs; default JOBS_MAX */
	uint64_t state_max;   /* bytes in the map; default 90% of STATE_MAX */

	/* Optional: called before an ended job starts again, if its owner has a limit on stored
	 * files. Returns EXIT_OK, or an exit code with the reason in `error`. */
	uint8_t (*admit_files)(void *context, uint32_t uid, uint64_t limit,
			       const struct job_files *files, char error[RPC_ERROR_MAX]);
	/* Optional: remove the member-only node with this name or id prefix. After "member:", a
	 * whole id may be unknown here, because a restart loses the tombstones. Without `force`,
	 * another member must list it then. Returns EXIT_OK, EXIT_USAGE if there is no such node, or
	 * EXIT_ERROR or EXIT_NO_DIRECTOR with the reason in `error`. */
	uint8_t (*remove_member)(void *context, const char *name, bool force, const char **error);
	/* Optional: whether this node stores the blob. */
	bool (*has_blob)(void *context, const struct blob_id *id);
	/* Optional: see transfer_find_sole_files() and transfer_is_unavailable(). */
	bool (*find_sole_files)(void *context, const struct sole_file_search *search);
	bool (*is_unavailable)(void *context, const struct blob_id *id);
	/* Optional: the bytes that new spare copies of results may take on this node. */
	uint64_t (*spare_room)(void *context);
	/* Optional: whether the store can do without this node, as for a reboot. */
	enum store_duty (*store_duty)(void *context, struct id node);
	/* Optional: whether the store lists this node as a scheduler. A standby knows that too. */
	bool (*is_store_scheduler)(void *context, struct id node);
	void *context;

	/* Retention of ended jobs. */
	uint32_t history_max;    /* default HISTORY_MAX */
	uint32_t failed_max;     /* failed jobs, and failed elements; default as for others */
	uint32_t keys_max;       /* default IDEMPOTENCY_KEYS_MAX */
	uint32_t elements_max;   /* array elements per outcome; default history_max */
	uint32_t events_max;     /* default JOB_EVENTS_MAX */
	uint64_t history_keep_s; /* default HISTORY_RETENTION_S */
	uint64_t output_keep_s;  /* for results whose worker did not say; default likewise */

	bool preferred; /* do not yield the role to another preferred scheduler */

	/* The settings that workers must share, as text. Empty: no check. */
	char compat_settings[SHARED_SETTINGS_MAX];
};

/* Create a standby. `map` belongs to the store and must outlive the director, which only reads it.
 * Never returns NULL. */
struct director *director_open(const struct director_config *config, const struct kv *map);

/* Accepts NULL. */
void director_close(struct director *d);

/* Handle one event. The changes it stages are proposed by director_turn(). */
void director_step(struct director *d, const struct event *event, struct outbox *outbox);

/* Run timers, schedule jobs, and propose the staged changes in as few batches as possible. Call
 * after each round of steps and when the deadline has passed. */
void director_turn(struct director *d, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);

/* Have result archives copied through `lookup`, and stage what it reports. Call before every turn. */
typedef struct copy_outcome copy_lookup(void *context, const struct copy_task *task);
void director_copy_results(struct director *d, uint64_t now_us, uint64_t wall_us,
			   copy_lookup *lookup, void *context, struct outbox *outbox);

/* The quorum is about to be lost: extend the leases of running attempts. Repeat the call until it
 * returns true, which means that the keepers have confirmed. A turn must follow. */
bool director_prepare_outage(struct director *d, uint64_t now_us, uint64_t wall_us,
			     struct outbox *outbox);

/* Call when `own_policy` has changed. A turn must follow. */
void director_reload_policy(struct director *d, uint64_t now_us, uint64_t wall_us,
			    struct outbox *outbox);

/* Monotonic time at which the next turn is needed, or UINT64_MAX. */
uint64_t director_deadline_us(const struct director *d);

struct director_stats {
	/* Counters of this node since director_open(). */
	uint64_t submitted;   /* client submissions committed */
	uint64_t assigned;    /* assignments sent */
	uint64_t finished;    /* results recorded */
	uint64_t lost;        /* attempts that ended without a result */
	uint64_t failed;      /* jobs that failed or were aborted; an array counts once */
	uint64_t refused;     /* requests refused */
	uint64_t rolled_back; /* batches that failed or whose outcome is unknown */

	/* Current numbers of jobs. */
	uint32_t queued;
	uint32_t active;      /* not ended, including all that wait */
	uint32_t running;     /* active, and using a slot on a worker */
	uint32_t preassigned; /* of the queued ones */
	uint32_t ended;

	uint64_t last_change_us; /* of the state, by the wall clock of the director at the time */
	bool serving;
};

struct director_stats director_stats(const struct director *d);

struct director_worker_counts {
	uint32_t by_status[WORKER_STATUS_DRAINING + 1]; /* without those that have left */
	uint32_t left;                                  /* shut down gracefully */
	uint64_t slots;                                 /* of the workers that accept jobs */
};

/* All zero on a standby, which has no worker sessions. Visits every worker. */
struct director_worker_counts director_count_workers(const struct director *d);

/* A standby has what the store and gossip say of the workers, but no sessions. */
const struct worker_table *director_workers(const struct director *d);
/* Update each group's `demand`, and return the table of the groups. Also works on a standby. */
const struct worker_table *director_demand(struct director *d);

/* Add what is wrong now (sched/shared/api/problem.h). Visits every worker, flow and calendar entry. */
struct problem_list;
void director_list_problems(const struct director *d, struct problem_list *list);

struct director_calendar_entry {
	char name[NAME_MAX_LEN + 1];
	bool has_failed; /* its latest result is a failure */
};

/* Advance to the entry after `name`; start with an empty one. Returns false after the last. Also works
 * on a standby. */
bool director_next_calendar_entry(const struct director *d, struct director_calendar_entry *entry);

/* Visit each record that is not yet known to be committed, including those of new jobs. */
void director_for_each_pending_record(const struct director *d,
				      void (*visit)(void *context, struct bytes key,
						    struct bytes record),
				      void *context);

/* Returns true with an upload that a job has found damaged, once for each report. */
bool director_take_suspect_upload(struct director *d, struct blob_id *out);

/* Record that `node` has saved the trust bundle with this digest. */
void director_confirm_bundle(struct director *d, struct id node, uint64_t digest);

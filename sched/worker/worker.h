/* The worker accepts assignments from the director, runs them through the keeper, and reports the
 * results.
 *
 * It is a core without I/O, built from the director session, the spool, the keeper client and the
 * output server.
 *
 *   ASSIGNMENT -> spawn -> REPORT started -> exit -> REPORT ended -> REPORT_ACK -> output retained
 *
 * The keeper remembers an attempt until the spool has its result, so the normal path never waits
 * for the disk (see spool.h).
 *
 * Invariants:
 *  1. No attempt starts twice, whichever process crashes: the keeper or the spool records it.
 *  2. A result is reported until its commit is acknowledged. Until then the keeper or the spool
 *     holds it.
 *  3. Only the director that last accepted the worker is followed, and its epoch is synced before
 *     the worker acts for it. An older epoch is rejected, and so is another store while attempts
 *     are held.
 *  4. Nothing starts without a valid lease, and the keeper knows the expiry before the start.
 *  5. The worker attaches only after it has the keeper's complete inventory. That comes from a new
 *     keeper only if the earlier one has exited, or no attempt is assigned to the worker any more.
 *  6. An attempt that vanished with a keeper, or was killed by lease expiry or shutdown, is never
 *     started again. It is left out of the inventory, so its on_lost policy applies. A resent
 *     assignment is refused if another attempt may start, and else reported as exit code 137. */
#pragma once

#include <stdint.h>

#include "core/base/gpu_list.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/part_order.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/proto/messages/self_test.h"
#include "sched/shared/proto/resources.h"
#include "sched/worker/health_check.h"
#include "sched/worker/hooks.h"
#include "sched/worker/isolation.h"

struct worker_config {
	struct id self;
	uint64_t boot;            /* increases with each start of the agent */
	uint8_t machine_boot[16]; /* the kernel's boot id */
	uint64_t seed;
	bool is_scheduler;       /* the worker may attach to its own node */
	bool accepting;          /* initial value for worker_set_accepting() */
	uint32_t schema_version; /* highest supported; 0: SCHEMA_LATEST */
	uint32_t slots;          /* 1..SLOTS_MAX */
	struct resources capacity;
	uint32_t lease_ms;
	uint32_t kill_after_ms; /* default delay between SIGTERM and SIGKILL */
	/* default limit, in bytes per stream */
	uint64_t max_output;
	uint64_t image_cache_max;
	const struct gpu_list *gpus; /* borrowed; NULL unless they were detected */
	uint64_t output_keep_s;      /* 0: results have no term, and cache stays for TERM_S */
	uint64_t spool_max;          /* maximum bytes of retained output; 0: unlimited */
	char name[NAME_MAX_LEN + 1];
	/* see sched/shared/proto/messages/config_compat.h */
	char shared_settings[SHARED_SETTINGS_MAX];
	const char *data_dir;       /* absolute; copied */
	const char *socket;         /* WITAN_SOCKET of jobs, or NULL; copied */
	const char *user;           /* default job user; NULL or "": the keeper chooses */
	bool any_user;              /* the agent is root, so a job may name any user */
	bool is_cpu_limit_optional; /* take jobs with a CPU limit that cannot be enforced */
	struct isolation_config isolation;
	bool joins_drained;
	struct health_check_config health_check; /* copied */
	struct hooks_config hooks;
	bool has_private_tmpdirs;
	block_coder *compress; /* for result files; may be NULL */
	uint64_t disk_size;    /* in bytes; 0: unknown, so jobs start whatever the free space */
};

struct worker;

/* Create the worker and load its spool. On failure, returns NULL with a message in `error`. */
struct worker *worker_open(const struct worker_config *config, const struct disk_reader *disk,
			   uint64_t now_us, char error[200]);
void worker_close(struct worker *w);
/* Process one event: NOTIFY_MEMBER, LINK, FRAME (director messages and RPC_OUTPUT), CONGESTED,
 * KEEPER, DISK, READ, FETCHED or WAKE. */
void worker_step(struct worker *w, const struct event *event, struct outbox *outbox);
/* When the worker next needs EVENT_WAKE, or UINT64_MAX. */
uint64_t worker_deadline_us(const struct worker *w);
/* The store of the most recent director, or none. */
struct id worker_store_id(const struct worker *w);
/* The highest director epoch seen. */
struct epoch worker_epoch(const struct worker *w);
/* Record that an operator retired `store`, which allows switching to another store even while
 * attempts are held. */
void worker_set_retired_store(struct worker *w, struct id store);
/* Whether the free space of the data directory is that of a quota. Only messages depend on it. */
void worker_set_has_quota(struct worker *w, bool has_quota);
/* Offer all slots to the director, or none. Assignments that it has already made still run:
 * refusing one would cost the job an attempt number. */
void worker_offer_slots(struct worker *w, uint64_t now_us, bool offer, struct outbox *outbox);
/* A worker that is not accepting offers no slots and refuses new jobs. Running ones continue. */
void worker_set_accepting(struct worker *w, uint64_t now_us, bool accepting, struct outbox *outbox);
/* Request a lease that keeps jobs running while the agent restarts. */
void worker_prepare_restart(struct worker *w, uint64_t now_us, struct outbox *outbox);
/* Whether that lease was granted and all waiting assignments are spooled. */
bool worker_can_restart(const struct worker *w);
/* Stop attaching, because the node is leaving the cluster permanently. */
void worker_leave(struct worker *w);
/* The agent is about to exit. If the worker is idle, it no longer attaches, and accepts nothing. */
void worker_prepare_exit(struct worker *w);
/* Terminate running attempts, which then count as lost, and give back unstarted ones. */
void worker_stop_jobs(struct worker *w, uint64_t now_us, struct outbox *outbox);
/* The same, but the attempts count as drained. */
void worker_stop_jobs_to_leave(struct worker *w, uint64_t now_us, struct outbox *outbox);
/* Whether nothing is running and the director knows every outcome. */
bool worker_is_drained(const struct worker *w);
/* Whether it is drained, and has answered every assignment that the director has sent. */
bool worker_can_stop(const struct worker *w);
/* Set the slot count, 1..SLOTS_MAX. Running attempts beyond it continue. */
void worker_set_slots(struct worker *w, uint64_t now_us, uint32_t slots, struct outbox *outbox);
/* Set what jobs may reserve. Running attempts beyond it continue. */
void worker_set_capacity(struct worker *w, uint64_t now_us, const struct resources *capacity,
			 struct outbox *outbox);
void worker_set_health_check(struct worker *w, const struct health_check_config *config);
void worker_set_shared_settings(struct worker *w, uint64_t now_us,
				const char settings[SHARED_SETTINGS_MAX], struct outbox *outbox);
void worker_set_kill_after(struct worker *w, uint32_t kill_after_ms);
void worker_set_idle_leave(struct worker *w, uint32_t seconds);
/* Whether it has been idle for that long, and can leave without losing a result. */
bool worker_has_idled(const struct worker *w);

struct input_status {
	bool ready;
	const char *error; /* NULL unless the last try to get it failed */
	bool permanent;
	bool lacks_room; /* the error is this node's disk or files_max */
	bool is_lost;    /* no scheduler has an intact copy */
	struct part_progress parts;
};

typedef struct input_status input_lookup(void *context, struct id job,
					 const struct job_files *files);
/* Ask about the uploaded input of each attempt that has yet to start. Call in every turn. */
void worker_check_inputs(struct worker *w, uint64_t now_us, uint64_t wall_us, input_lookup *lookup,
			 void *context, struct outbox *outbox);
/* Visit the input of each running attempt. */
void worker_visit_used_inputs(const struct worker *w,
			      void (*visit)(void *context, const struct job_files *files),
			      void *context);
/* How much more input fits on the disk, once after each measurement. */
bool worker_take_input_room(struct worker *w, uint64_t *bytes);
/* The input of the latest attempt that ended as if witan-files had failed, once. */
bool worker_take_suspect_input(struct worker *w, struct job_files *out);

/* Append the response to RPC_NODE_RESULTS, with or without needed output. */
void worker_encode_results(const struct worker *w, struct buffer *out);
void worker_encode_archives(const struct worker *w, struct buffer *out);
/* Count the ended attempts whose checkpoint the director has yet to copy. */
uint32_t worker_pending_checkpoints(const struct worker *w);
/* Have the needed files and other output copied to the schedulers from now on, because the node leaves. */
void worker_move_results(struct worker *w, uint64_t now_us);
/* Whether it is worth waiting for the needed files, and for the cache. */
bool worker_is_moving_results(const struct worker *w, uint64_t now_us);
bool worker_is_moving_cache(const struct worker *w, uint64_t now_us);
/* Whether it has the only copy of needed results or output. */
bool worker_holds_results(const struct worker *w);
struct uncopied_output worker_find_uncopied_output(const struct worker *w);
/* Whether an attempt with result files has yet to end. */
bool worker_will_save_results(const struct worker *w);
/* During a drain, try the moves that have failed again. */
void worker_retry_moves(struct worker *w, uint64_t now_us);
/* The node stays after all. Call before the worker accepts jobs again. */
void worker_cancel_leave(struct worker *w, uint64_t now_us);
/* Let the limits evict some of the needed results. Repeat it for the rest. */
void worker_release_results(struct worker *w, struct outbox *outbox);

/* Start or stop waiting for a director's announcement instead of repeating requests. Returns
 * whether the worker waits, which it never does while it holds attempts, or once no
 * director has answered for `max_wait_us`. */
bool worker_back_off(struct worker *w, bool back_off, uint64_t max_wait_us);
/* Get the current director. False while detached. */
bool worker_director(const struct worker *w, struct peer *out);
/* The number of occupied slots, and of all slots. */
uint32_t worker_running_count(const struct worker *w);
/* Those, and the attempts whose end the director has not yet acknowledged. */
uint32_t worker_held_count(const struct worker *w);
uint32_t worker_slots(const struct worker *w);

struct worker_health {
	bool registered;            /* with a director, at any time since the agent started */
	const char *problem;        /* a full disk, a failed hook or health check; else "" */
	const char *keeper_problem; /* why it cannot ask its keeper; else "" */
	bool has_keeper;            /* the following are known */
	bool has_old_keeper;
	uint32_t capabilities;
	struct self_test self_test;
	const char *isolation;         /* see isolation_status() */
	const char *other_users;       /* see isolation_other_users() */
	const char *isolation_problem; /* the cause of OTHER_USERS_REFUSED; else "" */
	const char *launcher_problem;
};

struct worker_health worker_health(const struct worker *w);

/* Add what is wrong now (sched/shared/api/problem.h). The node may know before the worker's session does
 * that it `lacks_director`. */
struct problem_list;
void worker_list_problems(const struct worker *w, uint64_t now_us, uint64_t wall_us,
			  bool lacks_director, struct problem_list *list);

/* Private state of the worker: one state machine, which the files that include this header implement. */
#pragma once

#include "core/base/clock_step.h"
#include "sched/shared/proto/messages/keeper_status.h"
#include "sched/worker/director_session.h"
#include "sched/worker/health_check.h"
#include "sched/worker/held_terms.h"
#include "sched/worker/hooks.h"
#include "sched/worker/host_load.h"
#include "sched/worker/moves.h"
#include "sched/worker/output_server.h"
#include "sched/worker/owner_caches.h"
#include "sched/worker/reboot.h"
#include "sched/worker/result_checks.h"
#include "sched/worker/sessions.h"
#include "sched/worker/spool.h"
#include "sched/worker/workdir_table.h"
#include "sched/worker/worker.h"

/* spool paths below it must fit KEEPER_TEXT_MAX */
#define WORKER_DATA_DIR_MAX 384u
/* After a failed write to the spool. */
#define DISK_RETRY_US UINT64_C(1000000)

/* State of the keeper connection:
 *
 *   DISCONNECTED --send LIST--> LISTING --LIST_END--> READY
 *        ^                         |                    |
 *        +---- connection lost ----+--------------------+
 *        +---- replace_idle_keeper() -------------------+
 *
 * A keeper inherited from an earlier agent is disconnected once it is idle, and then exits. So
 * after an upgrade, running jobs finish under the old keeper, which is then replaced by the new
 * version. A keeper that failed its self-test is replaced in the same way, which repeats the
 * test.
 *
 * A keeper from before RELEASE_OLDEST_PEER is outdated. It counts as a failed self-test, so the
 * director sends no jobs, and its running jobs need only LIST, LEASE, KILL and ACK.
 *
 * UNREACHABLE in place of the inventory sets `keeper_problem`. The worker then stays detached, so
 * its attempts end by their lease, whose length only the director knows. It keeps asking the keeper
 * and the director, until the first answers or the second has given up all its attempts. */
enum keeper_state {
	KEEPER_DISCONNECTED, /* retried at next_keeper_list_us */
	KEEPER_LISTING,
	KEEPER_READY,
};

#define KEEPER_OUTDATED_REASON    "its keeper is outdated, and is replaced once its jobs have ended"
#define DISK_FULL_REASON          "the disk of its data directory is full"
#define QUOTA_FULL_REASON         "the disk quota of its data directory is full"
#define LAUNCHER_DISK_FULL_REASON "the disk of its launcher_dir is full"

struct disk_space {
	uint64_t token; /* of the measurement in flight; 0: none */
	uint64_t requested_us, sampled_us;
	uint64_t next_eviction_us; /* deletions take a while to show as free space */
	uint64_t disk_size;        /* as in worker_config */
	/* What will be free once the directories that the keeper has measured are deleted; or 0. */
	uint64_t expected_bytes, expected_until_us;
	uint64_t highest_free_bytes; /* since that measurement */
	bool has_waiter;             /* an attempt waits for the measurement */
	bool has_awaited_caches;     /* to be deleted, since the disk last had room */
	bool is_full;
	bool has_quota;
	bool was_filled; /* a job was killed for that, and the reserve has not been free since */
	uint64_t
		new_free_bytes; /* for worker_take_input_room(); 0 if there is no new measurement */
};

/* The latest attempts that could not be set up. A success of the last one's owner ends the count. */
struct setup_failures {
	uint32_t owner; /* as in struct spool_entry */
	uint32_t count; /* of different jobs */
	struct id job;
	uint64_t latest_us;
	char reason[128];
};

struct worker {
	struct id self;
	uint64_t boot;
	uint8_t machine_boot[16];
	uint32_t schema_version;
	uint32_t slots;
	struct resources capacity;
	char name[NAME_MAX_LEN + 1]; /* passed to jobs as WITAN_NODE_NAME */
	char shared_settings[SHARED_SETTINGS_MAX];
	bool accepting;
	bool gives_up_always; /* see own_leases.h */
	bool slots_withdrawn;
	bool joins_drained;
	uint32_t kill_after_ms;
	uint64_t max_output;
	uint64_t image_cache_max;
	const struct gpu_list *gpus;
	uint64_t withheld_gpus; /* of those in `capacity`, because no job may open them */
	uint64_t output_keep_us;
	bool has_output_keep_s; /* otherwise output_keep_us applies only to cache */
	uint64_t spool_max;
	uint64_t next_retention_us;
	char data_dir[WORKER_DATA_DIR_MAX];
	char socket[WORKER_DATA_DIR_MAX];
	char user[NAME_MAX_LEN + 1];
	bool any_user;
	struct isolation isolation;

	struct director_session session;
	struct held_terms held_terms;
	struct spool spool;
	struct output_server output_server;
	struct worker_moves moves;
	struct worker_result_checks result_checks;
	struct {
		uint64_t leave_after_us; /* 0: never */
		uint64_t since_us, withdrawn_us;
		struct id warned_job; /* the last one that was logged as the reason to stay */
	} idle;
	struct session_refusals session_refusals;
	struct passed_reboot reboot;
	struct workdir_table workdirs;
	struct {
		bool are_wanted; /* private_tmpdir */
		uint64_t *
			keys; /* of those that an earlier agent left, until the keeper's inventory */
		uint32_t count, capacity;
	} tmpdirs;
	struct owner_caches caches;
	struct disk_space space;
	struct health_check health_check;
	struct hooks hooks;
	char advertised_problem[SELF_TEST_DETAIL_MAX];
	bool offer_has_changed; /* its slots, health or capacity, since the last ATTACH */
	struct host_load load;
	uint64_t cpu_token, memory_token; /* of the latest load sample; 0: none */

	uint64_t now_us;
	uint64_t wall_us;
	/* Of the last attempts_turn(). now_us also advances without one. */
	uint64_t attempts_turn_us;
	struct clock_step clock_step;
	int64_t clock_skew_us; /* at least this far ahead of the director's, at the last grant */
	struct job_files suspect_input;
	bool input_check_due;         /* an attempt has begun to wait for its input */
	uint64_t last_token;          /* tokens match disk completions to their requests */
	uint64_t next_output_drop_us; /* the earliest, for a status file that does not fit */
	bool disk_failed;             /* the last spool write failed */
	/* The epoch write in flight; token 0: none. No attempt starts or is reported until it
	 * completes. spool.highest_fence is the value on disk. */
	uint64_t epoch_token;
	struct fence pending_fence;
	bool epoch_in_place; /* overwriting the file, because the disk is full */
	bool epoch_failed;   /* a write failure has been logged */
	/* Keeper */
	enum keeper_state keeper_state;
	uint64_t next_keeper_list_us;
	uint32_t keeper_failures;
	char keeper_problem[SELF_TEST_DETAIL_MAX]; /* since UNREACHABLE; else "" */
	bool may_replace_keeper;                   /* as in KEEPER_LIST */
	/* the keeper's EXEC_CAP_* bits */
	uint32_t capabilities;
	bool is_cpu_limit_optional;
	struct self_test self_test; /* of the last keeper that answered */
	/* A keeper has responded and has not been lost since. Stays set during a planned
	 * replacement. */
	bool has_keeper;
	bool keeper_inherited; /* it predates this agent and may be another version */
	bool keeper_is_outdated;
	bool keeper_sends_status;
	struct keeper_status keeper_status;
	struct setup_failures setup_failures;
	bool keeper_is_old;            /* it is of another release */
	uint64_t keeper_idle_since_us; /* 0: busy, or not due for replacement */
	/* Jobs that the keeper runs without a live spool entry. They are killed before
	 * attaching. */
	uint32_t stray_count;
	/* Shutdown */
	bool backing_off;     /* see worker_back_off() */
	bool restarting;      /* jobs are to keep running across the restart */
	bool restart_granted; /* the director has granted a lease for that */
	uint64_t restart_requested_us;
	bool stopping; /* kill running attempts, give back unstarted ones */
	bool leaving;  /* do not attach again */
	/* Suppression of repeated log lines */
	bool registered;
	struct id logged_director;
	struct epoch logged_epoch;
};

/* Whether the session's highest epoch is durable. */
static inline bool worker_epoch_is_synced(const struct worker *w)
{
	return w->epoch_token == 0 &&
	       id_equal(w->spool.highest_fence.store, w->session.highest_fence.store) &&
	       epoch_cmp(w->spool.highest_fence.epoch, w->session.highest_fence.epoch) == 0;
}

/* True if jobs with a CPU limit run here without it. */
static inline bool worker_skips_cpu_limit(const struct worker *w)
{
	return w->is_cpu_limit_optional && !(w->capabilities & EXEC_CAP_CPU);
}

/* The options that a job may have here, as EXEC_CAP_* bits. */
static inline uint32_t worker_offered_capabilities(const struct worker *w)
{
	return isolation_limit_capabilities(&w->isolation, w->capabilities) |
	       (worker_skips_cpu_limit(w) ? EXEC_CAP_CPU : 0u);
}

/* Check the director timeout, and send the ATTACH and lease requests that are due. */
void worker_turn(struct worker *w, struct outbox *outbox);
/* Give every module its turn. Call it after changing an attempt outside worker_step(), because hooks
 * and other modules notice the change only in their turn. */
void worker_advance(struct worker *w, struct outbox *outbox);

/* --- attempt.c --- */
/* Refuse an accepted attempt that has not started, without counting it against the job. */
void attempt_give_back(struct worker *w, struct spool_entry *entry, const char *reason,
		       struct outbox *outbox);
/* Handle a frame from the director. Malformed or stale frames are ignored. */
void attempt_handle_assignment(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_kill(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_report_ack(struct worker *w, const struct event *event, struct outbox *outbox);
/* Handle the completion of an assignment or status write, or of an output tail read. */
void attempt_handle_write(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_read(struct worker *w, const struct event *event, struct outbox *outbox);
/* Advance every active attempt, and repeat the reports and writes that are due. */
void attempts_turn(struct worker *w, struct outbox *outbox);
uint64_t attempts_deadline_us(const struct worker *w);
/* Report the attempt's state. Does nothing while detached or before the epoch is synced. */
void attempt_send_report(struct worker *w, const struct spool_entry *entry, struct outbox *outbox);
/* A director has accepted the inventory. Schedules the reports of the lost attempts. */
void attempts_inventory_accepted(struct worker *w);
/* Report that the attempt has not started, and remove its files. The caller sets `entry->code`. */
void attempt_refuse_for(struct worker *w, struct spool_entry *entry, enum end_reason reason,
			const char *text, struct outbox *outbox);
/* The same for END_REASON_OTHER. */
void attempt_refuse(struct worker *w, struct spool_entry *entry, const char *text,
		    struct outbox *outbox);
/* Record that the keeper is running the attempt, and report that. */
void attempt_started(struct worker *w, struct spool_entry *entry, int32_t pid,
		     uint64_t started_wall_us, struct outbox *outbox);
/* Read the output tails, then report the result. The caller has set the result fields. */
void attempt_ended(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* Look for the results of a LOST attempt that has no status. The status is not synced, so a power
 * failure can lose it after the director has recorded a success. */
void attempt_recover_results(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* Empty the private workdir of an attempt that is no longer running, and remove its TMPDIR. */
void attempt_clear_workdir(struct spool_entry *entry, struct outbox *outbox);

/* --- problems.c --- */
void problems_compare_clocks(struct worker *w, const struct lease_grant *grant);
/* Call for each attempt that the keeper has ended. */
void problems_observe_setup(struct worker *w, const struct spool_entry *entry);

/* --- disk_problems.c --- */
/* NULL unless a disk is too full for new jobs. */
const char *full_disk_reason(const struct worker *w);
void disk_problems_list(const struct worker *w, struct problem_list *list);

/* --- job_log.c --- */
/* For an attempt that has no exit status. */
void job_log_loss(const struct worker *w, const struct spool_entry *entry, const char *what,
		  struct outbox *outbox);
void job_log_end(const struct worker *w, const struct spool_entry *entry, struct outbox *outbox);

/* --- idle.c --- */
/* Returns true if the number of slots to advertise has changed. */
bool idle_handle_grant(struct worker *w, const struct lease_grant *grant, struct outbox *outbox);

/* --- workdirs.c --- */
/* Find the shared workdirs that earlier agents left in the spool. */
MUST_USE enum err workdirs_load(struct worker *w, const struct disk_reader *disk);
/* Why the step cannot continue its job here, or NULL. */
const char *workdirs_refusal(const struct worker *w, const struct assignment *assignment);
/* Record that a step is starting in this workdir. The keeper creates the directory. */
void workdirs_mark_used(struct worker *w, struct id job, uint32_t run, bool is_isolated,
			struct outbox *outbox);
/* Call when an attempt of the job has moved beyond SPOOL_CLOSING. */
void workdirs_step_ended(struct worker *w, struct id job);
/* Remove the unused workdirs that the acknowledgement releases. */
void workdirs_handle_report_ack(struct worker *w, const struct report_ack *ack,
				struct outbox *outbox);
/* Send REPORT_IDLE_WORKDIR, if attached. */
void workdirs_ask_director(struct worker *w, struct attempt about, struct outbox *outbox);
/* Evict the cached directories that exceed their room. Call at once after adding one. */
void workdirs_trim_cache(struct worker *w, struct outbox *outbox);
/* Report idle workdirs when due, and remove those beyond the limit. */
void workdirs_turn(struct worker *w, struct outbox *outbox);
uint64_t workdirs_deadline_us(const struct worker *w);

/* --- tmpdirs.c --- */
uint64_t tmpdir_key(struct attempt attempt);
struct spool_path tmpdir_path(struct attempt attempt);
/* The attempt has no processes, and will get none. */
void tmpdir_remove(struct spool_entry *entry, struct outbox *outbox);
/* At startup, for each name in the spool. */
void tmpdirs_load_name(struct worker *w, const char *name);
/* After the keeper's inventory: remove those of the loaded ones whose attempts have ended. */
void tmpdirs_reconcile(struct worker *w, struct outbox *outbox);

/* --- keeper_client.c --- */
void keeper_client_handle_event(struct worker *w, const struct event *event, struct outbox *outbox);
/* Send LIST when due, which also reconnects, and replace an idle keeper. */
void keeper_client_turn(struct worker *w, struct outbox *outbox);
uint64_t keeper_client_deadline_us(const struct worker *w);
void keeper_client_send_lease(struct worker *w, struct outbox *outbox);
/* Send SPAWN for an ACCEPTED attempt, or refuse it if it can no longer run here. */
void keeper_client_spawn(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* Send SPAWN for a session's helper, which joins that RUNNING attempt. */
void keeper_client_spawn_session(struct worker *w, const struct spool_entry *entry,
				 const struct assignment *assignment, struct outbox *outbox);
void keeper_client_change_timeout(struct worker *w, const struct event *event,
				  struct outbox *outbox);
void keeper_client_kill(const struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* Let the keeper forget the attempt. */
void keeper_client_ack(struct spool_entry *entry, struct outbox *outbox);
/* No attempt depends on the unreachable keeper any more, so start another. */
void keeper_client_allow_replacement(struct worker *w);

static inline bool keeper_client_has_problem(const struct worker *w)
{
	return w->keeper_problem[0] != '\0';
}

/* Whether the worker may attach and start jobs: the keeper's inventory is reconciled and the node
 * is not leaving. */
static inline bool keeper_client_is_ready(const struct worker *w)
{
	return w->keeper_state == KEEPER_READY && w->stray_count == 0 && !w->leaving;
}

/* --- file_faults.c --- */
/* Call once the attempt's output tails are read. It may change the attempt's code and reason. */
void file_faults_check(struct worker *w, struct spool_entry *entry);

/* --- early_start.c --- */
bool early_start_is_due(const struct spool_entry *entry);
/* For an attempt that lacks only its input. If this returns true, the caller spawns it. */
bool early_start_begin(struct worker *w, struct spool_entry *entry,
		       const struct assignment *assignment);
/* Pass on the parts that have arrived, or withdraw the start. */
void early_start_advance(struct worker *w, struct spool_entry *entry,
			 const struct input_status *status, struct outbox *outbox);
/* The keeper has not started this STARTING attempt's command, and will not. Returns true if it was an
 * early start, and then makes it wait for its input again. */
bool early_start_end(const struct worker *w, struct spool_entry *entry);

/* --- retention.c --- */
/* Evict the oldest output early. */
void output_retention_handle_disk_full(struct worker *w, struct outbox *outbox);
void output_retention_handle_free_space(struct worker *w, uint64_t free_bytes,
					struct outbox *outbox);
/* What has ended before this wall-clock time is older than output_keep_s. */
uint64_t output_retention_cutoff_us(const struct worker *w);
/* Apply the age and size limits when due. */
void output_retention_turn(struct worker *w, struct outbox *outbox);

/* --- disk_space.c --- */
/* Whether `space.is_full` is recent enough to start a job. If not, a measurement is under way. */
bool disk_space_is_known(struct worker *w, struct outbox *outbox);
void disk_space_turn(struct worker *w, struct outbox *outbox);
uint64_t disk_space_deadline_us(const struct worker *w);
/* Returns false if the read is not the measurement. */
bool disk_space_handle_read(struct worker *w, const struct event *event, struct outbox *outbox);
/* Call before `status` replaces the worker's copy. */
void disk_space_handle_status(struct worker *w, const struct keeper_status *status,
			      struct outbox *outbox);

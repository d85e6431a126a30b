/* The worker's inside, shared by its files only:
 *
 *   worker.c        what comes in, attaching, leases, deadlines
 *   worker_run.c    an attempt's way through spool and reports
 *   worker_home.c   directories that steps share
 *   worker_keep.c   the keeper's words
 *   worker_rest.c   how the agent ends
 *   worker_remains.c   how long output is kept */
#ifndef SCHED_WORKER_INTERNAL_H
#define SCHED_WORKER_INTERNAL_H

#include "sched/proto/keeper_protocol.h"
#include "sched/worker/director_session.h"
#include "sched/worker/host_load.h"
#include "sched/worker/output_server.h"
#include "sched/worker/spool.h"
#include "sched/worker/workdir_table.h"
#include "sched/worker/worker.h"

#define WORKER_DATA_DIR_MAX                                                                        \
	384u /* a data directory's path: what stands beneath it must fit KEEPER_TEXT_MAX */

/*   KEEPER_DISCONNECTED --keep_ask--> KEEPER_LISTING --WHOLE--> KEEPER_READY
 *        ^------------- EVENT_KEEPER down ---+---------------+
 *        +------------- keeper_client_turn: one of an earlier agent holds nothing any more: let go, and it ends
 *
 * So what an upgrade leaves running is kept by the keeper that it has, to its end, and what comes later by one of this
 * program. A keeper that failed its self-test is replaced in the same way, which repeats the test. */
enum keeper_state {
	KEEPER_DISCONNECTED, /* asked again at keeper_us */
	KEEPER_LISTING,
	KEEPER_READY,
};

struct worker {
	struct id self;
	uint64_t boot;
	uint8_t machine_boot[16];
	uint32_t schema_version;
	uint32_t slots;
	char name[NAME_MAX_LEN + 1]; /* the node's, for its jobs to see */
	char shared_settings[SHARED_SETTINGS_MAX];
	bool accepting;
	uint32_t kill_after_ms;
	uint64_t max_output;
	uint64_t output_keep_us;
	uint64_t spool_max;
	uint64_t next_retention_us;   /* when it is next looked what is too old or too much */
	uint64_t next_space_check_us; /* and how much room there is, while jobs run */
	uint64_t space_check_token;   /* of that question; 0: none */
	char data_dir[WORKER_DATA_DIR_MAX];
	char path[KEEPER_TEXT_MAX];
	char home[KEEPER_TEXT_MAX];
	char lang[NAME_MAX_LEN + 1];
	char user[NAME_MAX_LEN + 1];
	bool any_user;

	struct director_session session;
	struct spool spool;
	struct output_server output_server;
	struct workdir_table workdirs;
	struct host_load load;
	uint64_t cpu_token, memory_token; /* of the reads under way; 0: none */

	uint64_t now_us;
	uint64_t wall_us;
	uint64_t last_token; /* of disk and reads: the last one used */
	bool disk_failed;    /* the last time that the spool was written */
	/* the highest epoch on the disk is spool.highest; while another is on its way nothing is done for it */
	uint64_t epoch_token;
	struct fence pending_fence;
	bool epoch_in_place; /* it is written over the one before, for the disk is full */
	bool epoch_failed;   /* and that was said */
	/* keeper */
	enum keeper_state keeper_state;
	uint64_t next_keeper_list_us; /* ask it (again) */
	uint32_t keeper_failures;
	uint32_t
		capabilities; /* the keeper: attempts to these terms (sched/proto/exec_options.h) */
	struct self_test self_test; /* of the last keeper that answered */
	bool has_keeper; /* one has answered and none was lost since; stays set while we replace it */
	bool keeper_inherited; /* it lives since before this agent, and may be of another version */
	uint64_t keeper_idle_since_us; /* to be replaced: since when it holds nothing; 0: it does */
	uint32_t
		stray_count; /* children it holds that the spool does not know: killed before we attach */
	/* the agent's end */
	bool restarting;      /* it is started again: what runs is to go on meanwhile */
	bool restart_granted; /* the director has heard that */
	uint64_t restart_requested_us;
	bool stopping; /* what runs is ended, what has not begun given back */
	bool leaving;  /* it attaches no more */
	/* said once */
	bool registered;
	struct id logged_director;
	struct epoch logged_epoch;

	struct buffer scratch;
};

/* The epoch obeyed is on the disk. */
bool worker_epoch_is_synced(const struct worker *w);

/* What is due between us and the director. */
void worker_turn(struct worker *w, struct outbox *outbox);

/* --- worker_run.c --- */
/* It never began, and is another's from now on. */
void attempt_give_back(struct worker *w, struct spool_entry *entry, const char *reason,
		       struct outbox *outbox);
void attempt_handle_assignment(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_kill(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_report_ack(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_write(struct worker *w, const struct event *event, struct outbox *outbox);
void attempt_handle_read(struct worker *w, const struct event *event, struct outbox *outbox);
/* Moves every attempt as far as it can go now, and repeats what is due. */
void attempts_turn(struct worker *w, struct outbox *outbox);
uint64_t attempts_deadline_us(const struct worker *w);
/* Says where it stands to the director, when there is one. */
void attempt_send_report(struct worker *w, const struct spool_entry *entry, struct outbox *outbox);
/* A director has our inventory: it knows what is not in it. */
void attempts_inventory_accepted(struct worker *w);
/* It did not begin here, and will not. */
void attempt_refuse(struct worker *w, struct spool_entry *entry, const char *reason,
		    struct outbox *outbox);
void attempt_started(struct worker *w, struct spool_entry *entry, int32_t pid,
		     struct outbox *outbox);
/* Its end is known (fields are set): its tails and status go to the disk, then it is reported. */
void attempt_ended(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* It runs no more: what it left in a directory of its own goes at once. */
void attempt_clear_workdir(struct spool_entry *entry, struct outbox *outbox);
bool attempt_uses_slot(const struct spool_entry *entry);
/* Part of the inventory. */
bool attempt_is_held(const struct spool_entry *entry);

/* --- worker_home.c --- */
/* What is there from earlier lives. */
MUST_USE enum err workdirs_load(struct worker *w, const struct disk_reader *disk);
/* Why a step can not go on here, or NULL. */
const char *workdirs_refusal(const struct worker *w, const struct assignment *assignment);
/* A step begins in it; it is made when it is not there. */
void workdirs_mark_used(struct worker *w, struct id job, uint32_t run);
void workdirs_handle_report_ack(struct worker *w, const struct report_ack *ack,
				struct outbox *outbox);
void workdirs_turn(struct worker *w, struct outbox *outbox);
uint64_t workdirs_deadline_us(const struct worker *w);

/* --- worker_keep.c --- */
void keeper_client_handle_event(struct worker *w, const struct event *event, struct outbox *outbox);
void keeper_client_turn(struct worker *w, struct outbox *outbox);
uint64_t keeper_client_deadline_us(const struct worker *w);
void keeper_client_send_lease(struct worker *w, struct outbox *outbox);
void keeper_client_spawn(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
void keeper_client_kill(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* It may forget the attempt. */
void keeper_client_ack(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* The inventory is whole: schedulers may be shown it. */
bool keeper_client_is_ready(const struct worker *w);

/* --- worker_remains.c --- */
/* What an attempt that ended takes of the disk, at most. */
uint64_t output_retention_estimate_bytes(const struct worker *w, const struct spool_entry *entry);
/* The disk is full: the oldest output goes before its time. */
void output_retention_handle_disk_full(struct worker *w, struct outbox *outbox);
void output_retention_turn(struct worker *w, struct outbox *outbox);
uint64_t output_retention_deadline_us(const struct worker *w);
/* True when the READ was ours. */
bool output_retention_handle_read(struct worker *w, const struct event *event,
				  struct outbox *outbox);

#endif

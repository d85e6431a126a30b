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

#define ROOT_MAX 384u /* a data directory's path: what stands beneath it must fit KEEPER_TEXT_MAX */

/*   KEEPER_ABSENT --keep_ask--> KEEPER_ASKED --WHOLE--> KEEPER_KNOWN
 *        ^------------- EVENT_KEEPER down ---+---------------+
 *        +------------- keep_on: one of an earlier agent holds nothing any more: let go, and it ends
 *
 * So what an upgrade leaves running is kept by the keeper that it has, to its end, and what comes later by one of this
 * program. A keeper that failed its self-test is replaced in the same way, which repeats the test. */
enum keeper_state {
	KEEPER_ABSENT, /* asked again at keeper_us */
	KEEPER_ASKED,
	KEEPER_KNOWN,
};

struct worker {
	struct id self;
	uint64_t boot;
	uint8_t machine_boot[16];
	uint32_t level;
	uint32_t slots;
	char name[NAME_MAX_LEN + 1]; /* the node's, for its jobs to see */
	char same[SAME_MAX];
	bool offers;
	uint32_t kill_after_ms;
	uint64_t max_output;
	uint64_t output_keep_us;
	uint64_t spool_max;
	uint64_t remains_us; /* when it is next looked what is too old or too much */
	uint64_t room_us;    /* and how much room there is, while jobs run */
	uint64_t room_token; /* of that question; 0: none */
	char root[ROOT_MAX];
	char path[KEEPER_TEXT_MAX];
	char home[KEEPER_TEXT_MAX];
	char lang[NAME_MAX_LEN + 1];
	char user[NAME_MAX_LEN + 1];
	bool any_user;

	struct bond bond;
	struct spool spool;
	struct follow follow;
	struct homes homes;
	struct load load;
	uint64_t cpu_token, memory_token; /* of the reads under way; 0: none */

	uint64_t now_us;
	uint64_t wall_us;
	uint64_t token;   /* of disk and reads: the last one used */
	bool disk_failed; /* the last time that the spool was written */
	/* the highest epoch on the disk is spool.highest; while another is on its way nothing is done for it */
	uint64_t epoch_token;
	struct fence epoch_put;
	bool epoch_over;   /* it is written over the one before, for the disk is full */
	bool epoch_failed; /* and that was said */
	/* keeper */
	enum keeper_state keeper;
	uint64_t keeper_us; /* ask it (again) */
	uint32_t keeper_fails;
	uint32_t can_hold; /* the keeper: attempts to these terms (sched/proto/exec_options.h) */
	struct self_test self_test; /* of the last keeper that answered */
	bool has_keeper; /* one has answered and none was lost since; stays set while we replace it */
	bool keeper_inherited; /* it lives since before this agent, and may be of another version */
	uint64_t keeper_spent_us; /* to be replaced: since when it holds nothing; 0: it does */
	uint32_t
		strays; /* children it holds that the spool does not know: killed before we attach */
	/* the agent's end */
	bool restarts; /* it is started again: what runs is to go on meanwhile */
	bool granted;  /* the director has heard that */
	uint64_t restarts_us;
	bool ends;   /* what runs is ended, what has not begun given back */
	bool leaves; /* it attaches no more */
	/* said once */
	bool registered;
	struct id director;
	struct epoch director_epoch;

	struct buffer scratch;
};

/* The epoch obeyed is on the disk. */
bool worker_synced(const struct worker *w);

/* What is due between us and the director. */
void worker_turn(struct worker *w, struct outbox *o);

/* --- worker_run.c --- */
/* It never began, and is another's from now on. */
void run_give_back(struct worker *w, struct spooled *one, const char *why, struct outbox *o);
void run_order(struct worker *w, const struct event *e, struct outbox *o);
void run_end(struct worker *w, const struct event *e, struct outbox *o);
void run_reported(struct worker *w, const struct event *e, struct outbox *o);
void run_disk(struct worker *w, const struct event *e, struct outbox *o);
void run_read(struct worker *w, const struct event *e, struct outbox *o);
/* Moves every attempt as far as it can go now, and repeats what is due. */
void run_turn(struct worker *w, struct outbox *o);
uint64_t run_deadline_us(const struct worker *w);
/* Says where it stands to the director, when there is one. */
void run_report(struct worker *w, const struct spooled *one, struct outbox *o);
/* A director has our inventory: it knows what is not in it. */
void run_shown(struct worker *w);
/* It did not begin here, and will not. */
void run_refuse(struct worker *w, struct spooled *one, const char *why, struct outbox *o);
void run_started(struct worker *w, struct spooled *one, int32_t pid, struct outbox *o);
/* Its end is known (fields are set): its tails and status go to the disk, then it is reported. */
void run_ended(struct worker *w, struct spooled *one, struct outbox *o);
/* It runs no more: what it left in a directory of its own goes at once. */
void run_sweep(struct spooled *one, struct outbox *o);
bool run_holds_slot(const struct spooled *one);
/* Part of the inventory. */
bool run_is_held(const struct spooled *one);

/* --- worker_home.c --- */
/* What is there from earlier lives. */
MUST_USE enum err home_read(struct worker *w, const struct disk *disk);
/* Why a step can not go on here, or NULL. */
const char *home_refusal(const struct worker *w, const struct order *order);
/* A step begins in it; it is made when it is not there. */
void home_used(struct worker *w, struct id job, uint32_t run);
void home_reported(struct worker *w, const struct reported *r, struct outbox *o);
void home_turn(struct worker *w, struct outbox *o);
uint64_t home_deadline_us(const struct worker *w);

/* --- worker_keep.c --- */
void keep_event(struct worker *w, const struct event *e, struct outbox *o);
void keep_on(struct worker *w, struct outbox *o);
uint64_t keep_deadline_us(const struct worker *w);
void keep_lease(struct worker *w, struct outbox *o);
void keep_spawn(struct worker *w, struct spooled *one, struct outbox *o);
void keep_kill(struct worker *w, struct spooled *one, struct outbox *o);
/* It may forget the attempt. */
void keep_ack(struct worker *w, struct spooled *one, struct outbox *o);
/* The inventory is whole: schedulers may be shown it. */
bool keep_is_whole(const struct worker *w);

/* --- worker_remains.c --- */
/* What an attempt that ended takes of the disk, at most. */
uint64_t remains_bytes(const struct worker *w, const struct spooled *one);
/* The disk is full: the oldest output goes before its time. */
void remains_make_room(struct worker *w, struct outbox *o);
void remains_turn(struct worker *w, struct outbox *o);
uint64_t remains_deadline_us(const struct worker *w);
/* True when the READ was ours. */
bool remains_read(struct worker *w, const struct event *e, struct outbox *o);

#endif

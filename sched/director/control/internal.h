/* What the director's files share; nobody else includes it.
 *
 *   director.c        composes: events, the turn, leadership
 *   director_state.c  the map, batches, and what is promised for them
 *   director_work.c   workers: attach, report, lease, loss
 *   director_behind.c workers: orders that wait for a slot
 *   director_later.c  workers: results that came while their job was changing
 *   director_hand.c   workers: what a person decided about them, and their agents' restarts
 *   director_call.c   clients: submit, wait, cancel
 *   director_life.c   steps, what waits for a time or for one worker; a person's stop, abort, resume, retry, skip, archive
 *   director_after.c  jobs that wait for the end of others
 *   director_array.c  arrays: their elements begin, are ended, and are forgotten
 *   director_sheet.c  clients: the tables
 *   director_keep.c   history and keys: what is deleted, and when
 *   director_role.c   the role: how it came, how it goes, for whom it is held
 *   director_group.c  groups of workers; clients: why a job runs where it does
 *   director_switch.c clients: who moves the role, and the audit of it
 *   director_drill.c  clients: who rehearses its loss
 *   director_service.c  services: job files that are kept, and run by name
 *   director_calendar.c jobs that begin by themselves, when it is time */
#ifndef SCHED_DIRECTOR_CONTROL_INTERNAL_H
#define SCHED_DIRECTOR_CONTROL_INTERNAL_H

#include "core/base/rng.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "sched/calendar/next_runs.h"
#include "sched/director/director.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/pending_submit.h"
#include "sched/director/model/role_codec.h"
#include "sched/director/model/waiter.h"
#include "sched/director/model/worker_table.h"
#include "sched/director/placement/placement.h"
#include "sched/job/codec.h"
#include "sched/job/job_file.h"
#include "sched/job/parallel_steps.h"
#include "sched/state/schema_version.h"

#define WHY_MAX 192u /* a sentence */

/* Who wants a job. */
struct asker {
	uint32_t uid;
	uint32_t owner;  /* whose word it is that the job runs as its user */
	uint64_t digest; /* of what was asked: a key's repeat has the same */
	struct reply to;
};

/* An act of a person's that came while a batch in flight changes the job. */
struct wish {
	struct id job;
	struct act_ask ask;
	struct reply reply;
};

/* A result that came while a batch in flight changes its job, for another step of the same block. */
struct later {
	struct peer peer;
	struct buffer report;
};

/* A "no such job" that a director which others have followed may not say: it waits for a fence. */
struct doubt {
	char name[JOB_NAME_LEN + 1];
	struct reply reply;
	uint64_t token; /* of the fence; 0: not begun */
};

/*              switch_over, our own worker runs        it runs nothing
 *   MOVE_NONE --------------------------> MOVE_WAITS --------------------> MOVE_MARKS --> MOVE_HANDS
 *     |  ^      switch_over, role_told_stop                                  ^   the mark is    |
 *     +--|-------------------------------------------------------------------+   committed      |
 *        +--- another leads (role_led), or nobody took it in time (role_work) ------------------+ */
enum move_state {
	MOVE_NONE,
	MOVE_WAITS, /* nothing new for our own worker */
	MOVE_MARKS, /* nothing new for anybody, from now on */
	MOVE_HANDS, /* leadership is on its way; nothing is committed any more */
};

struct move {
	enum move_state state;
	bool stops;   /* the node is to end: it is told when the role is gone */
	bool calls;   /* `reply` waits */
	struct id to; /* none: whoever takes it */
	struct held_row mark;
	struct reply reply;
	uint32_t uid;
	uint64_t began_us;
	uint64_t until_us;
	uint64_t again_us; /* when leadership is offered once more */
};

/* Why jobs of one class wait, as it was found last: a listing asks it for each of them, and the answer goes over all
 * workers. */
struct said {
	uint64_t class; /* its number */
	uint64_t now_us;
	char why[WHY_MAX];
};

struct director {
	struct director_config config;
	const struct kv *map;
	struct rng rng;
	struct crew crew;
	struct ledger ledger;
	struct flights flights;
	struct waiters waiters;

	/* our directorship */
	bool serving;
	struct fence fence;
	uint64_t began_us;
	uint64_t fence_token;
	bool again;   /* of one hand at least */
	bool directs; /* workers after this one are still to be told that we direct */
	struct id direct_after;
	bool asking; /* a lease question, or a doubt, waits for a fence to begin */

	struct freshes fresh;
	struct wish *wish;
	uint32_t wishes, wishes_room;
	struct later later[LATER_MAX];
	uint32_t laters;
	struct doubt *doubt;
	uint32_t doubts, doubts_room;

	/* from the batches applied */
	uint64_t position;
	uint64_t stamp_us;
	struct level level;
	bool too_old; /* the state is newer than this program: nothing more is done */

	/* the role */
	struct role_row role; /* as applied */
	struct held_row held;
	bool has_role, is_held;
	struct id retired; /* a store whose workers may come with what they hold of it */
	bool holding;      /* it is held for another: nothing new is assigned */
	bool apart; /* another generation of the same parent was met: nothing is assigned or accepted */
	bool role_due; /* `next` is to be staged */
	struct role_row next;
	struct reply role_reply; /* for whom holding ended */
	bool role_called;
	struct move move;
	bool ends; /* the node does: nothing new is assigned here any more */
	struct standby standby[STORE_REPLICAS_MAX];
	uint32_t standbys;
	bool standbys_told;
	bool keeps_vote;  /* the others are a quorum without us */
	struct id led_by; /* who led before us */
	uint64_t lost_us; /* and was last heard then */
	uint64_t hold_us; /* when to look again whether it can be given back */

	/* timers */
	uint64_t due_us;   /* no lease is over before */
	uint64_t rest_us;  /* hands rest until then; 0: none does */
	uint64_t told_us;  /* when the untold are told once more; 0: there are none */
	uint64_t retry_us; /* commits rest until then; 0: they do not */
	uint64_t sent_us;  /* the last batch */
	struct said *said;
	bool unlooked;     /* classes of jobs are left to be looked at in the next turn */
	uint64_t hands_us; /* when to look at what was decided about workers */

	struct agenda agenda;
	uint64_t zones_us;   /* when the time zone files are read again */
	uint32_t zones_read; /* as many of the agenda's are */

	/* house-keeping */
	uint64_t history_token; /* of the batch that deletes history; 0: none */
	uint64_t keys_token;
	uint64_t keys_us; /* next look */
	struct buffer keys_at;
	uint32_t keys_seen, keys_known;
	bool clocks_told;

	uint64_t now_us, wall_us; /* of the step or turn */
	uint64_t ahead_us;        /* how far the wall clock was ahead at the last turn */
	struct buffer record;     /* one being packed */
	struct buffer stepped;    /* what became of the steps of the job that is being changed */
	struct buffer strands;    /* where those of its block stand */
	struct buffer body;
	struct director_figures figures;
};

/* --- director.c --- */
/* It serves no longer: nobody gets an order or an answer from it. */
void director_stop(struct director *d, const char *why, struct outbox *o);

/* A submit's record is staged: its key goes with it, and so does the promise to answer. */
void director_accept(struct director *d, struct fresh *f, struct flight *flight);
/* The next attempt of a job that waits, on `h`. */
struct flight *director_assign(struct director *d, struct entry *e, struct hand *h,
			       struct job *job);

/* --- director_state.c --- */
/* Everything derived from the map, read anew. `o` may be NULL: nobody is told what could not be read. */
void state_load(struct director *d, struct outbox *o);
void state_committed(struct director *d, const struct tell *t, struct outbox *o);
void state_applied(struct director *d, const struct tell *t, struct outbox *o);
/* The state's level, as a row says it: raised, or more than is known here. */
void state_level(struct director *d, uint32_t level, struct outbox *o);
/* After a snapshot took the place of all: its level, and whether all its rows are of a known kind. */
void state_look_over(struct director *d, struct outbox *o);
/* Raises it when that is due. */
void state_raise(struct director *d);
/* What the batch would have changed is as the map has it; who was promised an answer is told to ask again. */
void state_roll_back(struct director *d, struct flight *flight, struct outbox *o);
/* The stamp for what is decided now: never falls, never repeats. */
uint64_t director_stamp(struct director *d);
/* The record as it was last applied, or a fresh one's. */
MUST_USE enum err director_read(const struct director *d, const struct entry *e, struct job *out);
/* The changed record goes into the open batch, and the ledger shows it. The job must be settled. */
struct flight *director_stage(struct director *d, struct entry *e, const struct job *job);
/* Where what a change writes anew of a job's steps lasts until the next. */
struct block_room director_room(struct director *d);
/* The job's entry as the map has it now. */
void director_reload(struct director *d, struct id id);
/* One number for what a client sees of the job now. */
uint64_t director_seen(const struct director *d, const struct entry *e, const struct job *job);
/* Waiters of the job hear what changed. */
void director_notify(struct director *d, const struct entry *e, struct outbox *o);

/* --- director_work.c --- */
void work_attach(struct director *d, const struct event *e, struct outbox *o);
void work_report(struct director *d, const struct event *e, struct outbox *o);
void work_lease_ask(struct director *d, const struct event *e, struct outbox *o);
void work_fenced(struct director *d, uint64_t token, enum err err, struct outbox *o);
void work_link(struct director *d, const struct event *e, struct outbox *o);
void work_member(struct director *d, const struct event *e, struct outbox *o);
/* Begins a fence for the questions that came since the last. */
void work_fence(struct director *d, struct outbox *o);
/* Leases that are over; sets due_us anew. */
void work_due(struct director *d, struct outbox *o);
/* Says that we direct, to a worker not attached. */
void work_direct(struct director *d, struct hand *h, struct outbox *o);
/* To all who are not, a few at a time: the rest in the turns that follow. */
void work_direct_all(struct director *d, struct outbox *o);
void work_direct_on(struct director *d, struct outbox *o);
/* To those whose stream fell meanwhile, a few at a time, too. */
void work_direct_again(struct director *d, struct outbox *o);
/* From now the hand may hold a lease. */
void work_lease_begins(struct director *d, struct hand *h);
/* Workers that attached while a job of theirs was changing attach once more. */
void work_again(struct director *d, struct outbox *o);
/* Workers that refused an attempt are asked again. */
void work_rested(struct director *d);
void work_order(struct director *d, struct entry *e, struct outbox *o);
void work_end(struct director *d, const struct entry *e, bool force, struct outbox *o);
/* Its worker's time is up: ended there, its on_lost decides. */
void work_drain(struct director *d, const struct entry *e, struct outbox *o);
/* The lease for a restart of its agent. */
void work_grace(struct director *d, struct id worker, const struct lease *lease, struct outbox *o);
void work_reported(struct director *d, const struct promise *p, struct outbox *o);
void work_registered(struct director *d, const struct promise *p, struct outbox *o);

/* --- director_behind.c --- */
/* Whether its order may go out now; if not, it waits until one that its worker has is over. */
bool behind_passes(struct director *d, struct entry *e);
/* One at that worker is over, and took so long: the next ones go out. */
void behind_ended(struct director *d, struct hand *h, uint64_t took_us, struct outbox *o);
/* What has waited too long goes back to the queue. */
void behind_due(struct director *d, struct hand *h);
/* Another may have directed since, and ordered them: the worker's inventory says so. */
void behind_forget(struct hand *h);

/* --- director_later.c --- */
/* It is looked at when that batch is out of the way; where there is no room the worker says it again. */
void later_put(struct director *d, const struct event *e);
void later_hear(struct director *d, struct outbox *o);
void later_forget(struct director *d);

/* --- director_call.c --- */
void call_step(struct director *d, const struct event *e, struct outbox *o);
void call_answer(struct outbox *o, const struct reply *to, uint8_t code, struct bytes body,
		 const char *why);
void call_submitted(struct director *d, const struct promise *p, struct outbox *o);
void call_news(struct director *d, const struct entry *e, const struct reply *to, struct outbox *o);
void call_waiters_due(struct director *d, struct outbox *o);
/* A job from a client: refused, known by its key, or taken on. */
void call_submit(struct director *d, const struct submit *s, const struct asker *by,
		 struct outbox *o);
/* Why such a task can not be taken on now, with the exit code; NULL: it can. */
const char *call_refusal(const struct director *d, const struct task *task, char text[WHY_MAX],
			 uint8_t *code);
/* A job that nobody waits for. False: there is no room for it now. */
bool call_begin(struct director *d, const struct submit *s, uint32_t uid);
/* Wishes whose job is settled now. */
void call_wishes(struct director *d, struct outbox *o);
/* A fence begins; it ended. */
void call_fence(struct director *d, uint64_t token);
void call_fenced(struct director *d, uint64_t token, enum err err, struct outbox *o);
/* Everybody who still waits for an answer is told to ask the next director. */
void call_stop(struct director *d, struct outbox *o);
void fresh_drop(struct director *d, struct id job);

/* The one job that a prefix names; NULL when the call is answered: none, or more than one. */
struct entry *call_find(struct director *d, const char *prefix, const struct reply *to,
			struct outbox *o);
/* What a person wants of a job that is not settled is put off until it is. */
void call_put_off(struct director *d, const struct entry *e, const struct act_ask *ask,
		  const struct reply *to, struct outbox *o);
void call_refuse(struct director *d, const struct reply *to, uint8_t code, const char *why,
		 struct outbox *o);

/* --- director_life.c --- */
/* Why such a task can not be taken on now, as a sentence, with the exit code; NULL: it can. */
const char *jobs_refusal(const struct director *d, const struct task *task, uint8_t *code);
/* The job's attempt ended: what follows is staged, and, where the same worker goes on, its order promised. */
struct flight *jobs_finish(struct director *d, struct entry *e, struct job *job,
			   const struct report *r);
/* One that failed begins again, where its directory is or from the first step; an array with those that failed. */
void jobs_retry(struct director *d, struct job *job);
/* Its record is committed. */
void jobs_settled(struct director *d, const struct entry *e);
/* What was to begin now, and what waits for one worker that is free, or lost. */
void jobs_turn(struct director *d);
uint64_t jobs_due_us(const struct director *d);
/* Why one waits that can go on at one worker only. Into `out`, returned. */
const char *jobs_home_why(const struct director *d, const struct entry *e, char out[WHY_MAX]);
/* Whether the directory that a job's steps share at `node` may go, of that run. False in `known`: ask again later. */
bool jobs_is_over(const struct director *d, struct attempt run, struct id node, bool *known);
/* When the batch is committed the workers of this job are told to end what it has running, if that is what was decided. */
void jobs_promise_end(struct flight *flight, const struct entry *e);
void jobs_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);
/* The same for a job that is settled. */
void jobs_act(struct director *d, struct entry *e, const struct act_ask *ask,
	      const struct reply *to, struct outbox *o);

/* --- director_after.c --- */
/* Whole ids in the place of what a user wrote, into `after`. False when the call is answered: there is no such job. */
bool after_resolve(struct director *d, struct task *task, struct buffer *after,
		   const struct reply *to, struct outbox *o);
/* Decides about those for whom something has changed. */
void after_turn(struct director *d);
/* Whom it waits for, and how that one is. Into `out`, returned. */
const char *after_why(const struct director *d, const struct job *job, char out[WHY_MAX]);

/* --- director_array.c --- */
/* The next element of an array whose turn it is, on `h`; NULL: none is left to begin. */
struct flight *array_begin(struct director *d, struct entry *e, struct hand *h,
			   const struct job *array);
/* Arrays that are cancelled, or whose last element has ended. */
void arrays_turn(struct director *d);
/* Records of ended elements that history has no room for are deleted: the batch's token, or 0. */
uint64_t arrays_sweep(struct director *d);
/* Whether no record of an element is left; else some are deleted, by the batch that `token` is then. */
bool array_is_bare(struct director *d, struct entry *e, uint64_t *token);
struct array_counts {
	uint32_t all, wait, run, good, bad;
};
struct array_counts array_count_all(const struct director *d, const struct entry *e,
				    const struct job *array);
/* What a person may not do with an array, whatever its own state allows; and with one of its elements. NULL: it can be done. */
const char *array_whole_refusal(const struct director *d, const struct entry *e,
				const struct job *job, enum job_act act);
const char *array_act_refusal(const struct director *d, const struct entry *e, enum job_act act);
void array_cancel(struct director *d, struct entry *e, struct job *job, const struct reply *to,
		  struct outbox *o);
/* For people: its state; how many elements are where; which have failed. The last two into `out`, returned. */
const char *array_state(const struct director *d, const struct entry *e, const struct job *array);
const char *array_why(const struct director *d, const struct entry *e, const struct job *array,
		      char out[WHY_MAX]);
const char *array_failed(const struct director *d, const struct entry *e, const struct job *array,
			 char out[WHY_MAX]);

/* --- director_sheet.c --- */
void sheet_answer(struct director *d, const struct reply *to, struct sheet *s, struct outbox *o);
void sheet_jobs(struct director *d, const struct reply *to, struct bytes arguments,
		struct outbox *o);
void sheet_job(struct director *d, const struct reply *to, struct entry *e, struct outbox *o);
void sheet_steps(struct director *d, const struct reply *to, struct entry *e, struct outbox *o);
void sheet_workers(struct director *d, const struct reply *to, struct outbox *o);
void sheet_hand_state(const struct director *d, struct sheet *s, const struct hand *h);

/* --- director_role.c --- */
/* A row of the state changed; `value` is empty when it is gone. */
void role_note(struct director *d, enum state_kind kind, struct bytes value);
void role_load(struct director *d);
void role_begin(struct director *d, struct outbox *o);
/* We lead no longer; who does is said by role_led. */
void role_stop(struct director *d, struct outbox *o);
void role_led(struct director *d, const struct tell *t, struct outbox *o);
void role_told_stop(struct director *d, const struct tell *t, struct outbox *o);
void role_told_standbys(struct director *d, const struct tell *t);
/* At the beginning of a turn, serving or not. */
void role_work(struct director *d, struct outbox *o);
uint64_t role_due_us(const struct director *d);
/* New attempts may be decided. */
bool role_assigns(const struct director *d);
/* Batches may be sent. */
bool role_commits(const struct director *d);
/* Why a queued job waits. Into `out`, returned. */
const char *role_why(const struct director *d, const struct entry *e, char out[WHY_MAX]);
void role_committed(struct director *d, const struct promise *p, struct outbox *o);
void role_broken(struct director *d, const struct promise *p);
void role_link_down(struct director *d, uint64_t link);
/* Its name, else its id; "" for none. Into `out`, returned. */
const char *role_name(const struct director *d, struct id id, char out[NAME_MAX_LEN + 1]);
const struct standby *role_standby(const struct director *d, struct id id); /* NULL: it is none */
bool role_may_take(const struct standby *s);                                /* takes NULL */
const struct standby *role_any_standby(const struct director *d); /* that may take it, or NULL */
uint32_t role_own_attempts(const struct director *d);
/* The mark for `meant` is staged, and nothing new is assigned from now on. It ends after keep_us; 0: never. */
#define ROLE_MARK_MAX_US UINT64_C(5000000) /* for another: handing over takes milliseconds */
void role_begin_marks(struct director *d, struct id meant, uint64_t keep_us);
/* Why no job is accepted now; NULL: it is. */
const char *role_refusal(const struct director *d);
/* A person began the generation that we direct in: that goes into the audit, once. */
void role_generation(struct director *d, const struct tell *t);
/* It was held for another: it is ours now. */
void role_end_holding(struct director *d, const char *why, bool asked, struct outbox *o);
void role_put_audit(struct director *d, struct flight *flight, uint32_t uid, struct id node,
		    const char *what, const char *text);

/* --- director_group.c --- */
/* What the job asks of its worker. Borrows. */
struct want group_wanted(const struct entry *e, const struct task *task);
/* Whose turn it is, into the batch, where it changed. */
void group_put_turns(struct director *d, struct flight *flight);
/* A row of the state: a group, or whose turn it is in one; empty: it is gone. */
void group_note(struct director *d, enum state_kind kind, struct bytes name, struct bytes value);
void group_load(struct director *d);
/* Why such a job is not accepted; NULL: it is. */
const char *group_refusal(const struct director *d, const struct task *task, char why[WHY_MAX]);
void group_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);

/* --- director_switch.c --- */
void role_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);
void role_audit(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);

/* --- director_drill.c --- */
void drill_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);
void drill_committed(struct director *d, const struct promise *p, struct outbox *o);

/* --- director_hand.c --- */
void hand_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o);
/* The worker's row into the batch; nothing new goes to it before that is committed. A promise WORKER, ATTACHED or GRACE
 * about it must stand in the same batch. */
void hand_stage(struct director *d, struct hand *h, struct flight *flight);
/* That batch has landed, or never will. */
void hand_settled(struct director *d, struct id worker, bool good);
void hand_committed(struct director *d, const struct promise *p, struct outbox *o);
/* A row as it is in the map now; empty: it is gone. */
void hand_note(struct director *d, struct bytes name, struct bytes row);
/* Deadlines of draining workers, and leases that were longer for a restart; sets hands_us anew. */
void hands_due(struct director *d, struct outbox *o);
bool hand_is_overdue(const struct director *d, const struct hand *h);
/* Its agent ends and will be started again: true when it is answered once that is committed. */
bool hand_restarts(struct director *d, struct hand *h, uint64_t sent_us);
/* Why a person can not manage this job now: its worker can not be reached. NULL: it can. For every act but cancel, which is
 * written down and carried out when the worker is back. */
const char *hand_refusal(const struct director *d, const struct entry *e, char why[WHY_MAX]);
/* Carries out what a person decided about the jobs that it came back with; false: nothing is left to do. */
bool hand_decide(struct director *d, struct hand *h);

/* --- director_service.c --- */
void service_call(struct director *d, const struct call *c, const struct reply *to,
		  struct outbox *o);
/* The job that a service comes to when it is read so; `uid`: whose service it is. On an error `why` has the sentence. */
MUST_USE enum err service_job(const struct director *d, const char *name, struct job_reading *how,
			      struct job_file *out, uint32_t *uid, char why[JOB_FILE_WHY_MAX]);

/* --- director_calendar.c --- */
void calendar_begin(struct director *d, struct outbox *o);
/* A row of the calendar's is committed; no `value`: it is gone. */
void calendar_applied(struct director *d, enum state_kind kind, struct bytes name,
		      struct bytes value, struct outbox *o);
void calendar_read(struct director *d, const struct event *e);
/* Begins the jobs whose time has come. */
void calendar_turn(struct director *d, struct outbox *o);
/* The job of an entry goes into this batch: and so does the row for its time. */
void calendar_stage(struct director *d, const struct fresh *f, struct flight *flight);
uint64_t calendar_due_us(const struct director *d);
/* An entry that runs this service; NULL: none does. */
const char *calendar_user(const struct director *d, const char *service);
/* Every entry that runs it could run it as `text` has it; false: one could not, with a sentence. */
#define RUNS_WHY_MAX (JOB_FILE_WHY_MAX + NAME_MAX_LEN + 64u)
bool calendar_runs(const struct director *d, const char *service, struct bytes text,
		   char why[RUNS_WHY_MAX]);
void calendar_call(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o);

/* --- director_keep.c --- */
void keep_turn(struct director *d);
void keep_ended(struct director *d, uint64_t token); /* that batch is out of the way */

#endif

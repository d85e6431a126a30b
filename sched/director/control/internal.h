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

#define REASON_TEXT_MAX 192u /* a sentence */

/* Who wants a job. */
struct submit_origin {
	uint32_t uid;
	uint32_t author_uid; /* whose word it is that the job runs as its user */
	uint64_t digest;     /* of what was asked: a key's repeat has the same */
	struct reply_target reply;
};

/* An act of a person's that came while a batch in flight changes the job. */
struct deferred_action {
	struct id job;
	struct job_action_request args;
	struct reply_target reply;
};

/* A result that came while a batch in flight changes its job, for another step of the same block. */
struct deferred_report {
	struct peer peer;
	struct buffer body;
};

/* A "no such job" that a director which others have followed may not say: it waits for a fence. */
struct deferred_not_found {
	char name[JOB_REF_LEN + 1];
	struct reply_target reply;
	uint64_t fence_token; /* of the fence; 0: not begun */
};

/*              switch_over, our own worker runs        it runs nothing
 *   HANDOVER_NONE --------------------------> HANDOVER_WAITING --------------------> HANDOVER_MARKING --> HANDOVER_TRANSFERRING
 *     |  ^      switch_over, failover_handle_shutdown                                  ^   the mark is    |
 *     +--|-------------------------------------------------------------------+   committed      |
 *        +--- another leads (failover_handle_leader), or nobody took it in time (failover_turn) ------------------+ */
enum handover_phase {
	HANDOVER_NONE,
	HANDOVER_WAITING,      /* nothing new for our own worker */
	HANDOVER_MARKING,      /* nothing new for anybody, from now on */
	HANDOVER_TRANSFERRING, /* leadership is on its way; nothing is committed any more */
};

struct handover {
	enum handover_phase phase;
	bool for_shutdown;  /* the node is to end: it is told when the role is gone */
	bool reply_pending; /* `reply` waits */
	struct id target;   /* none: whoever takes it */
	struct held_record marker;
	struct reply_target reply;
	uint32_t uid;
	uint64_t started_us;
	uint64_t deadline_us;
	uint64_t retry_us; /* when leadership is offered once more */
};

/* Why jobs of one class wait, as it was found last: a listing asks it for each of them, and the answer goes over all
 * workers. */
struct wait_reason_cache {
	uint64_t class_number; /* its number */
	uint64_t computed_us;
	char reason[REASON_TEXT_MAX];
};

struct director {
	struct director_config config;
	const struct kv *map;
	struct rng rng;
	struct worker_table workers;
	struct job_index jobs;
	struct pending_batches batches;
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

	struct pending_submits pending_submits;
	struct deferred_action *wish;
	uint32_t wishes, wishes_room;
	struct deferred_report later[DEFERRED_REPORTS_MAX];
	uint32_t laters;
	struct deferred_not_found *doubt;
	uint32_t doubts, doubts_room;

	/* from the batches applied */
	uint64_t position;
	uint64_t stamp_us;
	struct schema_version level;
	bool too_old; /* the state is newer than this program: nothing more is done */

	/* the role */
	struct role_record role; /* as applied */
	struct held_record held;
	bool has_role, is_held;
	struct id retired; /* a store whose workers may come with what they hold of it */
	bool holding;      /* it is held for another: nothing new is assigned */
	bool apart; /* another generation of the same parent was met: nothing is assigned or accepted */
	bool role_due; /* `next` is to be staged */
	struct role_record next;
	struct reply_target role_reply; /* for whom holding ended */
	bool role_called;
	struct handover move;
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
	struct wait_reason_cache *said;
	bool unlooked;     /* classes of jobs are left to be looked at in the next turn */
	uint64_t hands_us; /* when to look at what was decided about workers */

	struct next_runs next_runs;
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
	struct director_stats stats;
};

/* --- director.c --- */
/* It serves no longer: nobody gets an order or an answer from it. */
void leadership_stop(struct director *d, const char *reason, struct outbox *outbox);

/* A submit's record is staged: its key goes with it, and so does the promise to answer. */
void admission_accept(struct director *d, struct pending_submit *pending,
		      struct pending_batch *batch);
/* The next attempt of a job that waits, on `h`. */
struct pending_batch *attempts_assign(struct director *d, struct job_entry *entry,
				      struct worker_entry *worker, struct job *job);

/* --- director_state.c --- */
/* Everything derived from the map, read anew. `o` may be NULL: nobody is told what could not be read. */
void apply_load_state(struct director *d, struct outbox *outbox);
void commit_handle_result(struct director *d, const struct notification *notification,
			  struct outbox *outbox);
void apply_batch(struct director *d, const struct notification *notification,
		 struct outbox *outbox);
/* The state's level, as a row says it: raised, or more than is known here. */
void apply_schema_version(struct director *d, uint32_t version, struct outbox *outbox);
/* After a snapshot took the place of all: its level, and whether all its rows are of a known kind. */
void check_state_supported(struct director *d, struct outbox *outbox);
/* Raises it when that is due. */
void schema_upgrade_turn(struct director *d);
/* What the batch would have changed is as the map has it; who was promised an answer is told to ask again. */
void commit_roll_back(struct director *d, struct pending_batch *batch, struct outbox *outbox);
/* The stamp for what is decided now: never falls, never repeats. */
uint64_t txn_stamp(struct director *d);
/* The record as it was last applied, or a fresh one's. */
MUST_USE enum err txn_read_job(const struct director *d, const struct job_entry *entry,
			       struct job *out);
/* The changed record goes into the open batch, and the ledger shows it. The job must be settled. */
struct pending_batch *txn_stage_job(struct director *d, struct job_entry *entry,
				    const struct job *job);
/* Where what a change writes anew of a job's steps lasts until the next. */
struct parallel_buffers txn_step_buffers(struct director *d);
/* The job's entry as the map has it now. */
void txn_reload_job(struct director *d, struct id id);
/* One number for what a client sees of the job now. */
uint64_t job_watch_version(const struct director *d, const struct job_entry *entry,
			   const struct job *job);
/* Waiters of the job hear what changed. */
void job_watch_notify(struct director *d, const struct job_entry *entry, struct outbox *outbox);

/* --- director_work.c --- */
void attach_handle_request(struct director *d, const struct event *event, struct outbox *outbox);
void reports_handle(struct director *d, const struct event *entry, struct outbox *outbox);
void leases_handle_request(struct director *d, const struct event *event, struct outbox *outbox);
void leases_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox);
void liveness_handle_link(struct director *d, const struct event *event, struct outbox *outbox);
void liveness_handle_member(struct director *d, const struct event *event, struct outbox *outbox);
/* Begins a fence for the questions that came since the last. */
void start_fence(struct director *d, struct outbox *outbox);
/* Leases that are over; sets due_us anew. */
void liveness_turn(struct director *d, struct outbox *outbox);
/* Says that we direct, to a worker not attached. */
void announce_to_worker(struct director *d, struct worker_entry *worker, struct outbox *outbox);
/* To all who are not, a few at a time: the rest in the turns that follow. */
void announce_to_all(struct director *d, struct outbox *outbox);
void continue_broadcast(struct director *d, struct outbox *outbox);
/* To those whose stream fell meanwhile, a few at a time, too. */
void retry_announcements(struct director *d, struct outbox *outbox);
/* From now the hand may hold a lease. */
void leases_extend(struct director *d, struct worker_entry *worker);
/* Workers that attached while a job of theirs was changing attach once more. */
void announce_reattach_flagged(struct director *d, struct outbox *outbox);
/* Workers that refused an attempt are asked again. */
void attempts_expire_backoff(struct director *d);
void worker_command_start(struct director *d, struct job_entry *entry, struct outbox *outbox);
void worker_command_cancel(struct director *d, const struct job_entry *entry, bool force,
			   struct outbox *outbox);
/* Its worker's time is up: ended there, its on_lost decides. */
void worker_command_drain(struct director *d, const struct job_entry *entry, struct outbox *outbox);
/* The lease for a restart of its agent. */
void leases_grant_restart_grace(struct director *d, struct id worker_id,
				const struct lease_grant *lease, struct outbox *outbox);
void reports_committed(struct director *d, const struct commit_action *action,
		       struct outbox *outbox);
void attach_registration_committed(struct director *d, const struct commit_action *action,
				   struct outbox *outbox);

/* --- director_behind.c --- */
/* Whether its order may go out now; if not, it waits until one that its worker has is over. */
bool preassign_claim_slot(struct director *d, struct job_entry *entry);
/* One at that worker is over, and took so long: the next ones go out. */
void start_preassigned(struct director *d, struct worker_entry *worker, uint64_t took_us,
		       struct outbox *outbox);
/* What has waited too long goes back to the queue. */
void preassign_expire(struct director *d, struct worker_entry *worker);
/* Another may have directed since, and ordered them: the worker's inventory says so. */
void preassign_reset(struct worker_entry *worker);

/* --- director_later.c --- */
/* It is looked at when that batch is out of the way; where there is no room the worker says it again. */
void defer_report(struct director *d, const struct event *event);
void reports_process_deferred(struct director *d, struct outbox *outbox);
void reports_drop_deferred(struct director *d);

/* --- director_call.c --- */
void rpc_dispatch_request(struct director *d, const struct event *event, struct outbox *outbox);
void reply_send(struct outbox *outbox, const struct reply_target *reply, uint8_t code,
		struct bytes body, const char *reason);
void rpc_submit_committed(struct director *d, const struct commit_action *action,
			  struct outbox *outbox);
void job_watch_send_status(struct director *d, const struct job_entry *entry,
			   const struct reply_target *reply, struct outbox *outbox);
void job_watch_turn(struct director *d, struct outbox *outbox);
/* A job from a client: refused, known by its key, or taken on. */
void rpc_submit_job(struct director *d, const struct submit_request *submit,
		    const struct submit_origin *origin, struct outbox *outbox);
/* Why such a task can not be taken on now, with the exit code; NULL: it can. */
const char *admission_check_job(const struct director *d, const struct job_spec *spec,
				char text[REASON_TEXT_MAX], uint8_t *code);
/* A job that nobody waits for. False: there is no room for it now. */
bool admission_add_calendar_job(struct director *d, const struct submit_request *submit,
				uint32_t uid);
/* Wishes whose job is settled now. */
void deferred_actions_run(struct director *d, struct outbox *outbox);
/* A fence begins; it ended. */
void job_lookup_fence_started(struct director *d, uint64_t token);
void job_lookup_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox);
/* Everybody who still waits for an answer is told to ask the next director. */
void admission_stop(struct director *d, struct outbox *outbox);
void admission_drop_pending(struct director *d, struct id job);

/* The one job that a prefix names; NULL when the call is answered: none, or more than one. */
struct job_entry *job_lookup(struct director *d, const char *prefix,
			     const struct reply_target *reply, struct outbox *outbox);
/* What a person wants of a job that is not settled is put off until it is. */
void deferred_actions_add(struct director *d, const struct job_entry *entry,
			  const struct job_action_request *args, const struct reply_target *reply,
			  struct outbox *outbox);
void reply_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		  const char *reason, struct outbox *outbox);

/* --- director_life.c --- */
/* Why such a task can not be taken on now, as a sentence, with the exit code; NULL: it can. */
const char *admission_check_spec(const struct director *d, const struct job_spec *spec,
				 uint8_t *code);
/* The job's attempt ended: what follows is staged, and, where the same worker goes on, its order promised. */
struct pending_batch *steps_finish_attempt(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *report);
/* One that failed begins again, where its directory is or from the first step; an array with those that failed. */
void steps_retry_job(struct director *d, struct job *job);
/* Its record is committed. */
void steps_job_settled(struct director *d, const struct job_entry *entry);
/* What was to begin now, and what waits for one worker that is free, or lost. */
void steps_turn(struct director *d);
uint64_t steps_deadline_us(const struct director *d);
/* Why one waits that can go on at one worker only. Into `out`, returned. */
const char *pinned_reason(const struct director *d, const struct job_entry *entry,
			  char out[REASON_TEXT_MAX]);
/* Whether the directory that a job's steps share at `node` may go, of that run. False in `known`: ask again later. */
bool steps_workdir_is_obsolete(const struct director *d, struct attempt run, struct id node,
			       bool *known);
/* When the batch is committed the workers of this job are told to end what it has running, if that is what was decided. */
void attempts_cancel_on_commit(struct pending_batch *batch, const struct job_entry *entry);
void rpc_handle_job_action(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox);
/* The same for a job that is settled. */
void run_action(struct director *d, struct job_entry *entry, const struct job_action_request *args,
		const struct reply_target *reply, struct outbox *outbox);

/* --- director_after.c --- */
/* Whole ids in the place of what a user wrote, into `after`. False when the call is answered: there is no such job. */
bool resolve_dependencies(struct director *d, struct job_spec *spec, struct buffer *encoded,
			  const struct reply_target *reply, struct outbox *outbox);
/* Decides about those for whom something has changed. */
void dependencies_turn(struct director *d);
/* Whom it waits for, and how that one is. Into `out`, returned. */
const char *wait_reason_pending(const struct director *d, const struct job *job,
				char out[REASON_TEXT_MAX]);

/* --- director_array.c --- */
/* The next element of an array whose turn it is, on `h`; NULL: none is left to begin. */
struct pending_batch *arrays_start_element(struct director *d, struct job_entry *entry,
					   struct worker_entry *worker, const struct job *array);
/* Arrays that are cancelled, or whose last element has ended. */
void arrays_turn(struct director *d);
/* Records of ended elements that history has no room for are deleted: the batch's token, or 0. */
uint64_t arrays_sweep(struct director *d);
/* Whether no record of an element is left; else some are deleted, by the batch that `token` is then. */
bool arrays_purge_elements(struct director *d, struct job_entry *entry, uint64_t *token);
struct array_counts {
	uint32_t total, waiting, running, succeeded, failed;
};
struct array_counts arrays_count_elements(const struct director *d, const struct job_entry *entry,
					  const struct job *array);
/* What a person may not do with an array, whatever its own state allows; and with one of its elements. NULL: it can be done. */
const char *check_array_action(const struct director *d, const struct job_entry *entry,
			       const struct job *job, enum job_action action);
const char *check_element_action(const struct director *d, const struct job_entry *entry,
				 enum job_action action);
void cancel_array(struct director *d, struct job_entry *entry, struct job *job,
		  const struct reply_target *reply, struct outbox *outbox);
/* For people: its state; how many elements are where; which have failed. The last two into `out`, returned. */
const char *array_state_text(const struct director *d, const struct job_entry *entry,
			     const struct job *array);
const char *arrays_progress_text(const struct director *d, const struct job_entry *entry,
				 const struct job *array, char out[REASON_TEXT_MAX]);
const char *failed_indexes_text(const struct director *d, const struct job_entry *entry,
				const struct job *array, char out[REASON_TEXT_MAX]);

/* --- director_sheet.c --- */
void reply_listing(struct director *d, const struct reply_target *reply,
		   struct listing_builder *listing, struct outbox *outbox);
void rpc_handle_job_list(struct director *d, const struct reply_target *reply,
			 struct bytes arguments, struct outbox *outbox);
void show_job(struct director *d, const struct reply_target *reply, struct job_entry *entry,
	      struct outbox *outbox);
void show_steps(struct director *d, const struct reply_target *reply, struct job_entry *entry,
		struct outbox *outbox);
void rpc_handle_worker_list(struct director *d, const struct reply_target *reply,
			    struct outbox *outbox);
void rpc_workers_add_state_cell(const struct director *d, struct listing_builder *listing,
				const struct worker_entry *worker);

/* --- director_role.c --- */
/* A row of the state changed; `value` is empty when it is gone. */
void failover_apply_record(struct director *d, enum state_kind kind, struct bytes value);
void failover_load(struct director *d);
void failover_start(struct director *d, struct outbox *outbox);
/* We lead no longer; who does is said by failover_handle_leader. */
void failover_stop(struct director *d, struct outbox *outbox);
void failover_handle_leader(struct director *d, const struct notification *notification,
			    struct outbox *outbox);
void failover_handle_shutdown(struct director *d, const struct notification *notification,
			      struct outbox *outbox);
void failover_handle_standbys(struct director *d, const struct notification *notification);
/* At the beginning of a turn, serving or not. */
void failover_turn(struct director *d, struct outbox *outbox);
uint64_t failover_deadline_us(const struct director *d);
/* New attempts may be decided. */
bool failover_may_assign(const struct director *d);
/* Batches may be sent. */
bool failover_may_commit(const struct director *d);
/* Why a queued job waits. Into `out`, returned. */
const char *wait_reason_queued(const struct director *d, const struct job_entry *entry,
			       char out[REASON_TEXT_MAX]);
void failover_committed(struct director *d, const struct commit_action *action,
			struct outbox *outbox);
void failover_rolled_back(struct director *d, const struct commit_action *action);
void failover_link_down(struct director *d, uint64_t link);
/* Its name, else its id; "" for none. Into `out`, returned. */
const char *failover_node_name(const struct director *d, struct id id, char out[NAME_MAX_LEN + 1]);
const struct standby *failover_find_standby(const struct director *d,
					    struct id id);     /* NULL: it is none */
bool failover_standby_is_ready(const struct standby *standby); /* takes NULL */
const struct standby *failover_ready_standby(
	const struct director *d); /* that may take it, or NULL */
uint32_t failover_local_attempts(const struct director *d);
/* The mark for `meant` is staged, and nothing new is assigned from now on. It ends after keep_us; 0: never. */
#define HANDOVER_MARKER_TTL_US UINT64_C(5000000) /* for another: handing over takes milliseconds */
void start_marking(struct director *d, struct id target, uint64_t ttl_us);
/* Why no job is accepted now; NULL: it is. */
const char *failover_check_writable(const struct director *d);
/* A person began the generation that we direct in: that goes into the audit, once. */
void failover_handle_generation(struct director *d, const struct notification *notification);
/* It was held for another: it is ours now. */
void end_hold(struct director *d, const char *reason, bool manual, struct outbox *outbox);
void txn_audit(struct director *d, struct pending_batch *batch, uint32_t uid, struct id node,
	       const char *action, const char *text);

/* --- director_group.c --- */
/* What the job asks of its worker. Borrows. */
struct placement_requirements assign_requirements(const struct job_entry *entry,
						  const struct job_spec *spec);
/* Whose turn it is, into the batch, where it changed. */
void group_records_stage_cursors(struct director *d, struct pending_batch *batch);
/* A row of the state: a group, or whose turn it is in one; empty: it is gone. */
void group_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			 struct bytes value);
void group_records_load(struct director *d);
/* Why such a job is not accepted; NULL: it is. */
const char *admission_check_group(const struct director *d, const struct job_spec *spec,
				  char reason[REASON_TEXT_MAX]);
void rpc_handle_group(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);

/* --- director_switch.c --- */
void rpc_handle_switchover(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox);
void rpc_handle_audit(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);

/* --- director_drill.c --- */
void rpc_handle_drill(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);
void rpc_drill_committed(struct director *d, const struct commit_action *action,
			 struct outbox *outbox);

/* --- director_hand.c --- */
void rpc_handle_worker_action(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox);
/* The worker's row into the batch; nothing new goes to it before that is committed. A promise WORKER, ATTACHED or GRACE
 * about it must stand in the same batch. */
void worker_registry_stage(struct director *d, struct worker_entry *worker,
			   struct pending_batch *batch);
/* That batch has landed, or never will. */
void worker_registry_batch_done(struct director *d, struct id worker, bool committed);
void rpc_workers_committed(struct director *d, const struct commit_action *action,
			   struct outbox *outbox);
/* A row as it is in the map now; empty: it is gone. */
void worker_registry_apply(struct director *d, struct bytes name, struct bytes value);
/* Deadlines of draining workers, and leases that were longer for a restart; sets hands_us anew. */
void worker_admin_turn(struct director *d, struct outbox *outbox);
bool worker_admin_drain_expired(const struct director *d, const struct worker_entry *worker);
/* Its agent ends and will be started again: true when it is answered once that is committed. */
bool stage_restart_grace(struct director *d, struct worker_entry *worker, uint64_t sent_us);
/* Why a person can not manage this job now: its worker can not be reached. NULL: it can. For every act but cancel, which is
 * written down and carried out when the worker is back. */
const char *wait_reason_unreachable(const struct director *d, const struct job_entry *entry,
				    char reason[REASON_TEXT_MAX]);
/* Carries out what a person decided about the jobs that it came back with; false: nothing is left to do. */
bool worker_admin_resolve_stale(struct director *d, struct worker_entry *worker);

/* --- director_service.c --- */
void rpc_handle_service(struct director *d, const struct rpc_request *request,
			const struct reply_target *reply, struct outbox *outbox);
/* The job that a service comes to when it is read so; `uid`: whose service it is. On an error `why` has the sentence. */
MUST_USE enum err service_records_build_job(const struct director *d, const char *name,
					    struct job_file_options *options, struct job_file *out,
					    uint32_t *uid, char reason[JOB_FILE_ERROR_MAX]);

/* --- director_calendar.c --- */
void calendar_records_load(struct director *d, struct outbox *outbox);
/* A row of the calendar's is committed; no `value`: it is gone. */
void calendar_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			    struct bytes value, struct outbox *outbox);
void calendar_runner_handle_zone_file(struct director *d, const struct event *event);
/* Begins the jobs whose time has come. */
void calendar_runner_turn(struct director *d, struct outbox *outbox);
/* The job of an entry goes into this batch: and so does the row for its time. */
void calendar_records_stage_run(struct director *d, const struct pending_submit *pending,
				struct pending_batch *batch);
uint64_t calendar_runner_deadline_us(const struct director *d);
/* An entry that runs this service; NULL: none does. */
const char *find_calendar_user(const struct director *d, const char *service);
/* Every entry that runs it could run it as `text` has it; false: one could not, with a sentence. */
#define SERVICE_ERROR_MAX (JOB_FILE_ERROR_MAX + NAME_MAX_LEN + 64u)
bool check_calendar_users(const struct director *d, const char *service, struct bytes text,
			  char reason[SERVICE_ERROR_MAX]);
void rpc_handle_calendar(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

/* --- director_keep.c --- */
void retention_turn(struct director *d);
void retention_batch_done(struct director *d, uint64_t token); /* that batch is out of the way */

#endif

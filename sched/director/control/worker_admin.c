/* The director and what was decided about its workers: `witan node drain|disable|enable|remove`, and the restart of an agent.
 *
 * All of it stands in the worker's row, so that it binds every later director. It counts here from the moment it is staged
 * when it forbids something, and from its commit on when it allows something: while a change is under way nothing new goes
 * to that worker.
 *
 * A worker that was removed and comes back is registered anew. What it still has of before are ghosts: assigned before
 * that registration. They go on, and neither end nor count until a person restores or discards them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define CLOCK_POLL_US UINT64_C(10000000) /* at deadlines by the wall clock, which may jump */

/* --- the row --- */

void worker_registry_stage(struct director *d, struct worker_entry *worker,
			   struct pending_batch *batch)
{
	struct state_key key = state_key_worker(worker->id);
	struct worker_record record = {.registered_us = worker->registered_us,
				       .admin = worker->admin};
	enum err err;

	memcpy(record.name, worker->name, sizeof(record.name));
	memcpy(record.machine_boot, worker->machine_boot, sizeof(record.machine_boot));
	buffer_clear(&d->record);
	err = worker_record_encode(&record, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
	worker->pending_writes++;
}

static void unregister(struct director *d, struct worker_entry *worker)
{
	worker->registered = false;
	worker->registered_us = 0;
	worker->admin = (struct worker_admin_state){0};
	if (worker->attached) /* it came while its row went: it registers anew */
		worker->must_reattach = d->again = true;
	worker_table_remove_if_unused(&d->workers, worker);
}

void worker_registry_apply(struct director *d, struct bytes name, struct bytes value)
{
	struct worker_record record;
	struct worker_entry *worker;
	struct id id;

	memcpy(id.b, name.data, sizeof(id.b));
	worker = worker_table_find(&d->workers, id);
	if (value.len == 0) {
		if (worker)
			unregister(d, worker);
		return;
	}
	if (id_is_none(id) || worker_record_decode(value, &record) != OK)
		return;
	worker = worker ? worker : worker_table_add(&d->workers, id);
	if (!worker)
		return;
	for (struct job_entry *entry = worker->registered ? NULL : worker->jobs; entry;
	     entry = entry->worker_next)
		entry->stale = true;
	worker->registered = true;
	if (!worker->has_node_info)
		memcpy(worker->name, record.name, sizeof(worker->name));
	if (worker->pending_writes > 0)
		return; /* what we know is newer */
	worker->registered_us = record.registered_us;
	worker->admin = record.admin;
	memcpy(worker->machine_boot, record.machine_boot, sizeof(worker->machine_boot));
}

void worker_registry_batch_done(struct director *d, struct id id, bool committed)
{
	struct state_key key = state_key_worker(id);
	struct worker_entry *worker = worker_table_find(&d->workers, id);
	struct bytes value;

	if (!worker)
		return;
	must(worker->pending_writes > 0);
	worker->pending_writes--;
	d->hands_us = d->now_us;
	if (!worker->registered)
		worker_table_remove_if_unused(&d->workers, worker);
	else if (!committed && worker->pending_writes == 0 &&
		 kv_get(d->map, state_key_bytes(&key), &value) == OK)
		worker_registry_apply(d, bytes_of(id.b, sizeof(id.b)), value);
}

/* --- what is due --- */

bool worker_admin_drain_expired(const struct director *d, const struct worker_entry *worker)
{
	return worker->admin.draining && worker->admin.drain_deadline_us &&
	       d->wall_us >= worker->admin.drain_deadline_us;
}

static void schedule_check(struct director *d, uint64_t delay_us)
{
	uint64_t at_us = d->now_us + (delay_us < CLOCK_POLL_US ? delay_us : CLOCK_POLL_US);

	if (at_us < d->hands_us)
		d->hands_us = at_us;
}

/* Their worker's time is up: what runs there ends, and its on_lost says what becomes of it. */
static void end_drained_attempts(struct director *d, const struct worker_entry *worker,
				 struct outbox *outbox)
{
	for (const struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		if (job_entry_is_committed(entry))
			worker_command_drain(d, entry, outbox);
		else
			schedule_check(d, 100000);
}

/* The longer lease of a restart is over: a later loss is found out as soon as any other. */
static void expire_restart_grace(struct director *d, struct worker_entry *worker)
{
	struct pending_batch *batch;

	if (d->now_us < worker->grace_until_us) {
		schedule_check(d, worker->grace_until_us - d->now_us);
		return;
	}
	batch = pending_batches_current(&d->batches);
	worker->admin.restart_grace_ms = 0;
	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_WORKER_UPDATED,
							       .subject = worker->id});
}

void worker_admin_turn(struct director *d, struct outbox *outbox)
{
	d->hands_us = UINT64_MAX;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker_admin_drain_expired(d, worker))
			end_drained_attempts(d, worker, outbox);
		else if (worker->admin.draining && worker->admin.drain_deadline_us)
			schedule_check(d, worker->admin.drain_deadline_us - d->wall_us);
		if (worker->admin.restart_grace_ms > 0 && worker->registered &&
		    worker->pending_writes == 0)
			expire_restart_grace(d, worker);
	}
}

/* --- the restart of an agent --- */

bool stage_restart_grace(struct director *d, struct worker_entry *worker, uint64_t sent_us)
{
	struct pending_batch *batch;

	if (d->level.committed < SCHEMA_ADMIN_STATE ||
	    d->config.restart_grace_ms <= d->config.lease_ms)
		return false;
	batch = pending_batches_current(&d->batches);
	worker->restarting = true;
	worker->admin.restart_grace_ms = d->config.restart_grace_ms;
	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_GRANT_GRACE,
							       .subject = worker->id,
							       .reply = {.peer = worker->peer,
									 .request_id = sent_us}});
	return true;
}

/* --- jobs whose worker is away --- */

const char *wait_reason_unreachable(const struct director *d, const struct job_entry *entry,
				    char reason[REASON_TEXT_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint64_t expiry_us;

	entry = job_entry_unreachable_step(entry);
	if (!entry)
		return NULL;
	if (!entry->worker) {
		snprintf(reason, REASON_TEXT_MAX,
			 "the job is unknown: its worker can not be reached");
		return reason;
	}
	worker_entry_name(entry->worker, name);
	expiry_us = worker_entry_lease_expiry_us(entry->worker, d->config.lease_ms);
	if (job_entry_is_stale(entry))
		snprintf(reason, REASON_TEXT_MAX,
			 "worker %.64s was removed and came back with it: `witan node restore`, or "
			 "discard, decides",
			 name);
	else if (entry->on_lost == ON_LOST_HOLD || expiry_us <= d->now_us)
		snprintf(reason, REASON_TEXT_MAX,
			 "the job is unknown until its worker %.64s is back", name);
	else
		snprintf(reason, REASON_TEXT_MAX,
			 "the job is unknown: its worker %.64s can not be reached, and is lost in "
			 "%" PRIu64 " s",
			 name, (expiry_us - d->now_us) / 1000000 + 1);
	return reason;
}

/* --- WORKER: [act, node, has deadline, deadline_ms] -> [name, jobs, drains] --- */

struct ask {
	char act[16];
	char node[NAME_MAX_LEN + 1];
	bool timed;
	uint64_t deadline_ms;
	struct id by; /* the node that said it */
};

static enum err ask_get(struct bytes arguments, struct ask *out)
{
	struct unpack u;
	struct ask args = {.timed = false};
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 4);
	unpack_str(&u, args.act, sizeof(args.act));
	unpack_str(&u, args.node, sizeof(args.node));
	args.timed = unpack_bool(&u);
	args.deadline_ms = unpack_u64(&u);
	if (unpack_err(&u) == OK)
		unpack_skip(&u, n - 4);
	if (unpack_err(&u) == OK &&
	    (!unpack_done(&u) || args.node[0] == '\0' || args.deadline_ms > DRAIN_MAX_MS))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		*out = args;
	return unpack_err(&u);
}

static bool admin_state_equal(const struct worker_admin_state *a,
			      const struct worker_admin_state *b)
{
	return a->disabled == b->disabled && a->draining == b->draining &&
	       a->drain_deadline_us == b->drain_deadline_us;
}

/* Each changes the duty, or says why not. */

static const char *look(struct director *d, struct worker_entry *worker, const struct ask *args,
			char reason[REASON_TEXT_MAX])
{
	(void)d, (void)worker, (void)args, (void)reason;
	return NULL;
}

static const char *drain(struct director *d, struct worker_entry *worker, const struct ask *args,
			 char reason[REASON_TEXT_MAX])
{
	(void)reason;
	worker->admin.draining = true;
	if (args->timed) /* else one that was set before stays */
		worker->admin.drain_deadline_us = d->wall_us + args->deadline_ms * 1000;
	return NULL;
}

static const char *disable(struct director *d, struct worker_entry *worker, const struct ask *args,
			   char reason[REASON_TEXT_MAX])
{
	(void)d, (void)args, (void)reason;
	worker->admin.disabled = true;
	return NULL;
}

static const char *enable(struct director *d, struct worker_entry *worker, const struct ask *args,
			  char reason[REASON_TEXT_MAX])
{
	(void)d, (void)args, (void)reason;
	worker->admin =
		(struct worker_admin_state){.restart_grace_ms = worker->admin.restart_grace_ms};
	return NULL;
}

/* Only what holds may be left there then: it waits for its worker, or for a person. */
static const char *remove_it(struct director *d, struct worker_entry *worker,
			     const struct ask *args, char reason[REASON_TEXT_MAX])
{
	uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
	char name[NAME_MAX_LEN + 1];

	(void)args;
	worker_entry_name(worker, name);
	if (worker->attached)
		snprintf(reason, REASON_TEXT_MAX,
			 "%.64s is connected: end its node first, by `witan node leave` there",
			 name);
	else if (worker->used_slots > 0 && d->now_us < expiry_us)
		snprintf(reason, REASON_TEXT_MAX,
			 "%u jobs may still run on %.64s: their lease is over in %" PRIu64 " s",
			 worker->used_slots, name, (expiry_us - d->now_us) / 1000000 + 1);
	else
		return NULL;
	return reason;
}

/* The worker's own word, when its node leaves for good: the list is rid of it. */
static const char *leave(struct director *d, struct worker_entry *worker, const struct ask *args,
			 char reason[REASON_TEXT_MAX])
{
	(void)d;
	if (id_equal(args->by, worker->id))
		return NULL;
	snprintf(reason, REASON_TEXT_MAX, "only the node itself says that it leaves");
	return reason;
}

/* Those that a person decided about count from now on, or are given up. False: there are none. */
bool worker_admin_resolve_stale(struct director *d, struct worker_entry *worker)
{
	uint32_t stale_count = 0;

	for (struct job_entry *entry = worker->jobs, *next;
	     entry && worker->stale_decision != STALE_JOBS_UNDECIDED; entry = next) {
		struct job job;

		next = entry->worker_next;
		const bool settled = job_entry_is_committed(entry);
		if (!job_entry_is_stale(entry) || (settled && txn_read_job(d, entry, &job) != OK))
			continue;
		stale_count++;
		if (!settled)
			continue; /* one of several steps of a job: when the first is committed */
		if (worker->stale_decision == STALE_JOBS_RESTORE)
			job.assigned_us = txn_stamp(d);
		else
			job_fail(&job,
				 "its worker was removed, and what it came back with discarded",
				 txn_stamp(d));
		(void)txn_stage_job(d, entry, &job);
	}
	if (stale_count == 0)
		worker->stale_decision = STALE_JOBS_UNDECIDED;
	else
		worker->must_reattach = d->again =
			true; /* its inventory, shown anew, is held against that */
	return stale_count > 0;
}

static const char *decide(struct director *d, struct worker_entry *worker,
			  enum stale_job_decision what, char reason[REASON_TEXT_MAX])
{
	worker->stale_decision = what;
	if (worker_admin_resolve_stale(d, worker))
		return NULL;
	snprintf(reason, REASON_TEXT_MAX, "no job is left there from before a removal");
	return reason;
}

static const char *restore(struct director *d, struct worker_entry *worker, const struct ask *args,
			   char reason[REASON_TEXT_MAX])
{
	(void)args;
	return decide(d, worker, STALE_JOBS_RESTORE, reason);
}

static const char *discard(struct director *d, struct worker_entry *worker, const struct ask *args,
			   char reason[REASON_TEXT_MAX])
{
	(void)args;
	return decide(d, worker, STALE_JOBS_DISCARD, reason);
}

static const struct act {
	const char *word;
	bool always; /* there is something to commit whether the duty changed or not */
	const char *(*act)(struct director *d, struct worker_entry *worker, const struct ask *args,
			   char reason[REASON_TEXT_MAX]);
} acts[] = {
	{"look", false, look},      {"drain", false, drain},     {"disable", false, disable},
	{"enable", false, enable},  {"remove", true, remove_it}, {"restore", true, restore},
	{"discard", true, discard}, {"leave", true, leave},
};

static const struct act *find_act(const char *word)
{
	for (size_t i = 0; i < sizeof(acts) / sizeof(*acts); i++)
		if (strcmp(acts[i].word, word) == 0)
			return &acts[i];
	return NULL;
}

static void refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		   const char *reason, struct outbox *outbox)
{
	d->stats.refused++;
	reply_send(outbox, reply, code, (struct bytes){0}, reason);
}

static void send_status(struct director *d, const struct worker_entry *worker,
			const struct reply_target *reply, struct outbox *outbox)
{
	char name[NAME_MAX_LEN + 1];
	struct pack p;

	buffer_clear(&d->body);
	pack_init(&p, &d->body);
	pack_array(&p, 3);
	pack_str(&p, worker_entry_name(worker, name));
	pack_u64(&p, worker->used_slots);
	pack_bool(&p, worker->admin.draining);
	must(pack_err(&p) == OK);
	reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
}

static void audit_action(struct director *d, const struct worker_entry *worker,
			 const struct ask *args, uint32_t uid, const struct reply_target *reply,
			 struct pending_batch *batch)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	snprintf(text, sizeof(text), "%s %s%s%s", worker_entry_name(worker, name),
		 id_text(worker->id).s, args->timed ? " deadline=" : "",
		 args->timed ? text_duration(args->deadline_ms * 1000).s : "");
	txn_audit(d, batch, uid, reply->peer.id, args->act, text);
}

static void commit(struct director *d, struct worker_entry *worker, const struct ask *args,
		   uint32_t uid, const struct reply_target *reply)
{
	struct state_key key = state_key_worker(worker->id);
	struct pending_batch *batch = pending_batches_current(&d->batches);

	if (strcmp(args->act, "remove") == 0 || strcmp(args->act, "leave") == 0) {
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		worker->pending_writes++;
	} else {
		worker_registry_stage(d, worker, batch);
	}
	audit_action(d, worker, args, uid, reply, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_WORKER_UPDATED,
							       .subject = worker->id,
							       .reply = *reply});
}

/* The one worker that is meant; NULL when the call is answered. */
static struct worker_entry *find_worker(struct director *d, const char *node,
					const struct reply_target *reply, struct outbox *outbox)
{
	struct worker_entry *worker = NULL;
	char reason[REASON_TEXT_MAX];
	uint32_t count =
		worker_table_find_by_name(&d->workers, node, worker_entry_is_listed, &worker);

	if (count == 1)
		return worker;
	if (count == 0)
		snprintf(reason, sizeof(reason), "no worker is called %.64s: see `witan workers`",
			 node);
	else
		snprintf(reason, sizeof(reason),
			 "more than one worker is called %.64s: give its id", node);
	refuse(d, reply, EXIT_USAGE, reason, outbox);
	return NULL;
}

void rpc_handle_worker_action(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox)
{
	const struct act *action;
	char text[REASON_TEXT_MAX];
	const char *reason;
	struct worker_admin_state was;
	struct worker_entry *worker;
	struct ask args;

	if (ask_get(request->arguments, &args) != OK || !(action = find_act(args.act))) {
		refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	worker = find_worker(d, args.node, reply, outbox);
	if (!worker)
		return;
	if (d->level.committed < SCHEMA_ADMIN_STATE && action->act != look) {
		refuse(d, reply, EXIT_NO_DIRECTOR,
		       "not before every scheduler is of this version: see `witan director -o "
		       "wide`",
		       outbox);
		return;
	}
	args.by = reply->peer.id;
	was = worker->admin;
	reason = action->act(d, worker, &args, text);
	if (reason)
		refuse(d, reply, EXIT_ERROR, reason, outbox);
	else if (!action->always && admin_state_equal(&was, &worker->admin))
		send_status(d, worker, reply, outbox);
	else
		commit(d, worker, &args, request->uid, reply);
}

void rpc_workers_committed(struct director *d, const struct commit_action *action,
			   struct outbox *outbox)
{
	const struct worker_entry *worker;
	struct lease_grant lease = {.fence = d->fence,
				    .sent_us = action->reply.request_id,
				    .lease_ms = d->config.restart_grace_ms};

	worker_registry_batch_done(d, action->subject, true);
	worker = worker_table_find(&d->workers, action->subject);
	if (action->kind == ON_COMMIT_GRANT_GRACE)
		leases_grant_restart_grace(d, action->subject, &lease, outbox);
	else if (action->reply.request_id && worker)
		send_status(d, worker, &action->reply, outbox);
	else if (action->reply.request_id)
		reply_send(outbox, &action->reply, EXIT_OK, (struct bytes){0}, ""); /* removed */
}

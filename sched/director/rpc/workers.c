/* Request handlers that administer workers. */
#include "sched/director/rpc/workers.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/holders.h"
#include "sched/director/control/results/result_moves.h"
#include "sched/director/control/results/spare_copies.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/removals.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/proto/results/held_results.h"

#define NAMED_JOBS_MAX 10u /* in a refusal */

/* A worker that was removed can still have jobs with on_lost = hold. */
static bool is_removable(const struct worker_entry *worker)
{
	return worker->registered || worker->is_scheduler || worker_entry_job_count(worker) > 0;
}

/* A scheduler that has been down since before this node started has no entry yet. */
static void add_scheduler_entries(struct director *d, const char *node)
{
	standbys_add_entries(d);
	scheduler_records_add_entries(d, node);
}

/* Of the workers with this name, the one that registered last, unless any of them is running. */
static struct worker_entry *find_last_absent(const struct director *d, const char *name)
{
	struct worker_entry *last = NULL;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker_entry_is_listed(worker) || strcmp(worker->name, name) != 0)
			continue;
		if (worker_entry_is_attached(worker) || worker_entry_is_live(worker))
			return NULL;
		if (!last || worker->registered_us > last->registered_us)
			last = worker;
	}
	return last;
}

/* Resolve a name or id prefix. Refuses the request and returns NULL unless exactly one worker
 * matches. `with_unlisted` also finds a scheduler that takes no jobs. */
static struct worker_entry *find_worker(struct director *d, const struct worker_admin_request *args,
					bool with_unlisted, const struct reply_target *reply)
{
	const char *node = args->node;
	struct worker_entry *worker = NULL;
	char reason[REASON_TEXT_MAX];
	uint32_t count =
		worker_table_find_by_name(&d->workers, node, worker_entry_is_listed, &worker);
	struct worker_entry *replaced = worker_table_find_replaced(&d->workers, node);
	struct worker_entry *by_id = NULL;
	const bool is_id = strlen(node) == ID_TEXT_LEN && id_parse(node, &(struct id){0}) == OK;

	if (is_id && with_unlisted)
		add_scheduler_entries(d, node);
	/* A whole id comes first, because another node can take it as its name. */
	if (is_id && worker_table_match_id_prefix(
			     &d->workers, node,
			     with_unlisted ? is_removable : worker_entry_is_listed, &by_id) == 1)
		return by_id;
	if (is_id && args->action == WORKER_ACTION_REMOVE) {
		count = 0; /* a repeated removal must not find that other node */
	} else if (replaced && args->action == WORKER_ACTION_REMOVE) {
		return replaced;
	} else if (count == 0 && with_unlisted) {
		add_scheduler_entries(d, node);
		count = worker_table_find_by_name(&d->workers, node, is_removable, &worker);
	}
	if (count > 1 && args->action != WORKER_ACTION_REMOVE) {
		worker = find_last_absent(d, node);
		count = worker ? 1 : count;
	}
	if (count == 1)
		return worker;
	if (count == 0)
		snprintf(reason, sizeof(reason), "no worker is called %.64s: see `witan workers`%s",
			 node, with_unlisted ? " or `witan director`" : "");
	else
		snprintf(reason, sizeof(reason),
			 "more than one worker is called %.64s: give its id", node);
	reply_refuse_as(d, reply, EXIT_USAGE, count ? RPC_ERROR_OTHER : RPC_ERROR_NOT_FOUND,
			reason);
	return NULL;
}

/* A scheduler without a worker never attaches, so the store and gossip are consulted too. */
static bool is_connected(const struct director *d, const struct worker_entry *worker)
{
	const struct standby *standby = standbys_find(d, worker->id);

	if (worker_entry_is_attached(worker) || id_equal(worker->id, d->config.self))
		return true;
	if (standby && standby->reachable && !worker_entry_has_left(worker))
		return true;
	return !worker->registered && worker_entry_is_live(worker);
}

/* A worker can be removed once it is disconnected and has no jobs under a lease. Jobs with
 * on_lost = hold may remain; they wait for the worker or an operator. */
static const char *check_removal(const struct director *d, const struct worker_entry *worker,
				 bool powered_off, char reason[REASON_TEXT_MAX])
{
	uint64_t expiry_us = leases_last_expiry_us(d, worker);
	const bool is_dead = worker->has_node_info && worker->member_state == MEMBER_DEAD;
	char name[NAME_MAX_LEN + 1];

	worker_entry_name(worker, name);
	if ((powered_off || is_dead) && worker_entry_is_attached(worker))
		snprintf(reason, REASON_TEXT_MAX,
			 "%.64s still counts as connected; if it has just lost power, try again in "
			 "%u s",
			 name, (d->config.lease_ms + 1999) / 2000);
	else if (is_connected(d, worker))
		snprintf(reason, REASON_TEXT_MAX,
			 "cannot remove %.64s while it is connected; run `witan node leave` on "
			 "that node",
			 name);
	else if (powered_off && worker_entry_is_live(worker))
		snprintf(reason, REASON_TEXT_MAX,
			 "%.64s is not powered off: other nodes still hear from it; if it has just "
			 "lost power, try again in a few seconds",
			 name);
	else if (!powered_off && d->now_us < expiry_us)
		snprintf(reason, REASON_TEXT_MAX,
			 "cannot remove the worker yet: %u job(s) may still run on %.48s; its "
			 "lease expires in %" PRIu64 " s; see --powered-off",
			 worker_entry_job_count(worker), name,
			 (expiry_us - d->now_us) / 1000000 + 1);
	else
		return NULL;
	return reason;
}

static const char *decide_stale_jobs(struct director *d, struct worker_entry *worker,
				     enum stale_job_decision decision)
{
	worker_entry_decide_stale_jobs(worker, decision);
	if (!worker_admin_resolve_stale(d, worker))
		return "the worker has no stale jobs from before a removal";
	return NULL;
}

/* Compares only what operators set. */
static bool admin_state_equal(const struct worker_admin_state *a,
			      const struct worker_admin_state *b)
{
	return a->mode == b->mode && a->drain_deadline_us == b->drain_deadline_us &&
	       strcmp(a->reason, b->reason) == 0 && a->author.is_worker == b->author.is_worker;
}

/* Without a new reason or deadline, the previous one stays. */
static void take_out_of_service(const struct director *d, struct worker_admin_state *admin,
				const struct worker_admin_request *args,
				const struct principal *caller)
{
	const struct worker_admin_state before = *admin;
	const bool is_worker = caller->role == ACCESS_VIEWER; /* see authorize_worker_action() */
	/* The author is absent in older records. Such a drain counts as an admin's. */
	const bool keeps_author =
		is_worker && before.mode != WORKER_ADMIN_ENABLED && !before.author.is_worker;

	if (args->action == WORKER_ACTION_DRAIN)
		worker_admin_drain(admin);
	else
		worker_admin_disable(admin);
	if (args->action == WORKER_ACTION_DRAIN && args->has_deadline)
		admin->drain_deadline_us = d->wall_us + args->deadline_ms * 1000;
	if (keeps_author && before.author.time_us != 0)
		return; /* the admin's reason stays */
	if (args->reason[0] != '\0')
		snprintf(admin->reason, sizeof(admin->reason), "%s", args->reason);
	if (keeps_author)
		return;
	admin->author.is_worker = is_worker;
	if (admin_state_equal(&before, admin))
		return;
	admin->author.time_us = d->wall_us;
	admin->author.uid = caller->uid;
	memcpy(admin->author.name, principal_is_local(caller) ? caller->account : caller->name,
	       sizeof(admin->author.name));
}

/* Check the action and apply it to the worker's entry. Returns NULL or an error message, which
 * may be in `text`. */
static const char *apply_action(struct director *d, struct worker_entry *worker,
				const struct worker_admin_request *args,
				const struct reply_target *reply, char text[REASON_TEXT_MAX])
{
	switch (args->action) {
	case WORKER_ACTION_QUERY:
		break;
	case WORKER_ACTION_DRAIN:
	case WORKER_ACTION_DISABLE:
		take_out_of_service(d, &worker->admin, args, &reply->caller);
		break;
	case WORKER_ACTION_ENABLE:
		failing_workers_forget(d, worker);
		worker_admin_enable(&worker->admin);
		break;
	case WORKER_ACTION_REMOVE:
		return check_removal(d, worker, args->powered_off, text);
	case WORKER_ACTION_RESTORE:
		return decide_stale_jobs(d, worker, STALE_JOBS_RESTORE);
	case WORKER_ACTION_DISCARD:
		return decide_stale_jobs(d, worker, STALE_JOBS_DISCARD);
	case WORKER_ACTION_LEAVE:
		return authorize_worker_leave(reply->peer.id, worker->id);
	case WORKER_ACTION_COUNT:
		never("invalid worker action");
	}
	return NULL;
}

static bool removes_record(enum worker_action action)
{
	return action == WORKER_ACTION_REMOVE || action == WORKER_ACTION_LEAVE;
}

/* Whether the action needs a commit even though it leaves the worker's admin state unchanged. */
static bool always_commits(const struct director *d, const struct worker_entry *worker,
			   enum worker_action action)
{
	if (action == WORKER_ACTION_ENABLE)
		return drains_have_predecessor(d, worker) || worker->reboot.state == REBOOT_FAILED;
	return removes_record(action) || action == WORKER_ACTION_RESTORE ||
	       action == WORKER_ACTION_DISCARD;
}

static void send_status(struct director *d, const struct worker_entry *worker,
			const struct reply_target *reply)
{
	struct worker_admin_response response = {.job_count = worker_entry_job_count(worker),
						 .draining = worker_entry_is_draining(worker),
						 .has_reason = worker->admin.reason[0] != '\0'};

	response.is_rebooting = reboot_state_takes_no_jobs(worker->reboot.state);
	worker_entry_name(worker, response.name);
	reply_body(reply, ENCODE_BODY(d, worker_admin_response_encode, &response), d->outbox);
}

static void audit_action(struct director *d, const struct worker_entry *worker,
			 const struct worker_admin_request *args, const struct reply_target *reply,
			 struct pending_batch *batch)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	snprintf(text, sizeof(text), "%s %s%s%s%s%s", worker_entry_name(worker, name),
		 id_text(worker->id).s, args->has_deadline ? " deadline=" : "",
		 args->has_deadline ? text_duration(args->deadline_ms * 1000).s : "",
		 args->reason[0] ? " reason=" : "", args->reason);
	text_sanitize(text, false); /* it may have been cut within a character */
	if (args->powered_off)
		snprintf(text + strlen(text), sizeof(text) - strlen(text), " powered-off");
	if (args->force)
		snprintf(text + strlen(text), sizeof(text) - strlen(text), " forced");
	txn_audit(d, batch, reply, worker_action_name(args->action), text);
}

/* Its leases end at once. */
static void mark_powered_off(struct director *d, struct worker_entry *worker)
{
	worker_entry_set_powered_off(worker, true);
	leases_schedule_check(d, d->now_us);
}

static void stage_action(struct director *d, struct worker_entry *worker,
			 const struct worker_admin_request *args, const struct reply_target *reply)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	if (args->action == WORKER_ACTION_ENABLE)
		reboots_cancel_if_failed(d, worker);
	if (removes_record(args->action)) {
		drains_stage_removal(d, worker, batch);
		worker_registry_stage_removal(d, worker, batch);
		removals_stage(d, worker, batch);
	} else {
		worker_registry_stage(d, worker, batch);
	}
	if (args->action == WORKER_ACTION_ENABLE)
		drains_enable_predecessors(d, worker, batch);
	audit_action(d, worker, args, reply, batch);
	if (args->powered_off)
		mark_powered_off(d, worker);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_WORKER_UPDATED,
							       .subject = worker->id,
							       .reply = *reply});
}

/* Have the store drop the node's replica, if it has one, and give its vote to another node. */
static void release_vote(const struct director *d, struct id node)
{
	struct notification notification = {.kind = NOTIFY_RELEASE_VOTE,
					    .vote_release = {.node = node, .leaving = true}};

	if (!id_equal(node, d->config.self))
		outbox_notify(d->outbox, &notification);
}

/* Only gossip knows a member-only node. Returns false, without a response, if `name` is not one. */
static bool remove_member(struct director *d, const struct worker_admin_request *args,
			  const struct reply_target *reply)
{
	const char *name = args->node;
	struct worker_entry *worker;
	const char *error = NULL;

	add_scheduler_entries(d, name);
	/* A member's name comes before a few characters of a worker's id. */
	const uint32_t worker_count =
		strlen(name) < SHORT_ID_LEN
			? worker_table_match_name(&d->workers, name, is_removable, &worker)
			: worker_table_find_by_name(&d->workers, name, is_removable, &worker);

	if (!d->config.remove_member || worker_count > 0)
		return false;
	const char *denial = authorize_worker_action(reply, WORKER_ACTION_REMOVE, id_none);
	const uint8_t code =
		denial ? EXIT_DENIED
		       : d->config.remove_member(d->config.context, name, args->force, &error);

	if (code == EXIT_OK) {
		struct pending_batch *batch = pending_batches_current(&d->batches);

		txn_audit(d, batch, reply, worker_action_name(WORKER_ACTION_REMOVE), name);
		reply_ok_on_commit(batch, reply);
	} else if (code == EXIT_ERROR) {
		reply_conflict(d, reply, error);
	} else if (code == EXIT_NO_DIRECTOR) {
		reply_refuse(d, reply, code, error);
	} else if (denial) {
		reply_refuse(d, reply, code, denial);
	}
	return code != EXIT_USAGE;
}

/* Change or end the drain that a removed worker has left. Returns false, without a response, if
 * there is none, or a worker has the name now. */
static bool change_removed_drain(struct director *d, const struct worker_admin_request *args,
				 const struct reply_target *reply)
{
	struct worker_admin_state admin;
	struct worker_entry *worker;
	char text[AUDIT_TEXT_MAX];

	if (!drains_read(d, args->node, &admin) ||
	    worker_table_match_name(&d->workers, args->node, worker_entry_is_listed, &worker) > 0)
		return false;
	const char *denial = authorize_worker_action(reply, args->action, id_none);

	if (denial) {
		reply_refuse(d, reply, EXIT_DENIED, denial);
		return true;
	}
	if (args->action == WORKER_ACTION_ENABLE)
		worker_admin_enable(&admin);
	else
		take_out_of_service(d, &admin, args, &reply->caller);
	struct pending_batch *batch = pending_batches_current(&d->batches);

	drains_stage(d, args->node, &admin, batch);
	snprintf(text, sizeof(text), "%s%s%s", args->node, args->reason[0] ? " reason=" : "",
		 args->reason);
	text_sanitize(text, false); /* it may have been cut within a character */
	txn_audit(d, batch, reply, worker_action_name(args->action), text);
	reply_ok_on_commit(batch, reply);
	return true;
}

/* The result borrows from `found`. */
static struct held_results describe_copies(const struct worker_entry *node,
					   const struct sole_files *found)
{
	struct held_results results = {.worker = node->id,
				       .jobs = buffer_bytes(&found->jobs),
				       .is_moving = true,
				       .move_states = buffer_bytes(&found->states)};

	worker_entry_name(node, results.name);
	memcpy(results.definitions, found->definitions, sizeof(results.definitions));
	return results;
}

static void format_loss(const struct held_results *results, bool powered_off,
			char text[RPC_ERROR_MAX])
{
	const size_t count = held_results_count(results);

	snprintf(text, RPC_ERROR_MAX,
		 "cannot remove %.64s: it %s the only copy of %zu %s. Start it and run "
		 "`witan node leave` there, or if it will not return, give them up with --force. "
		 "%sThe jobs:",
		 results->name, held_results_have_stored_files(results) ? "may have" : "has", count,
		 held_results_have_inputs(results) ? "needed file(s)" : "job result(s)",
		 powered_off ? "If it had running jobs, they count as lost now, and may restart "
			       "elsewhere. "
			     : "");
	for (size_t i = 0; i < count && i < NAMED_JOBS_MAX; i++)
		if (!id_is_none(held_results_job(results, i)))
			text_append(text, RPC_ERROR_MAX, " %s",
				    id_text(held_results_job(results, i)).s);
	if (results->definitions[0] != '\0')
		text_append(text, RPC_ERROR_MAX, " those of %s", results->definitions);
	if (count > NAMED_JOBS_MAX)
		snprintf(text + strlen(text), RPC_ERROR_MAX - strlen(text), " and %zu more",
			 count - NAMED_JOBS_MAX);
}

/* For a node that is powered off, but keeps its record. */
static void give_up_jobs(struct director *d, struct worker_entry *node,
			 const struct reply_target *reply)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	if (node->powered_off ||
	    (worker_entry_job_count(node) == 0 && !worker_entry_has_pinned_jobs(node)))
		return;
	snprintf(text, sizeof(text), "%s %s", worker_entry_name(node, name), id_text(node->id).s);
	txn_audit(d, pending_batches_current(&d->batches), reply, "powered-off", text);
	mark_powered_off(d, node);
}

/* Returns false, without a response, if no needed file would be lost with the node. The refusal
 * protects only the files, so `powered_off` still ends the wait for its jobs. */
static bool refuse_loss(struct director *d, struct worker_entry *node, bool powered_off,
			const struct reply_target *reply)
{
	struct sole_files found = holders_find(d, node, HOLDERS_REMOVAL);
	const struct held_results results = describe_copies(node, &found);
	const bool refuses = held_results_count(&results) > 0;
	char text[RPC_ERROR_MAX];

	if (refuses && powered_off)
		give_up_jobs(d, node, reply);
	if (held_results_are_pending(&results)) {
		spare_copies_check_soon(d);
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "the director is checking which schedulers have copies of files; "
			     "try again");
	} else if (refuses) {
		format_loss(&results, powered_off, text);
		reply_conflict(d, reply, text);
	}
	sole_files_fini(&found);
	return refuses;
}

void rpc_handle_worker_admin(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	char text[REASON_TEXT_MAX];
	const char *reason;
	struct worker_entry *worker;
	struct worker_admin_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, worker_admin_request_decode, &args))
		return;
	text_sanitize(args.reason, false);
	if (args.action == WORKER_ACTION_REMOVE && remove_member(d, &args, reply))
		return;
	if (worker_action_sets_admin_state(args.action) && change_removed_drain(d, &args, reply))
		return;
	worker = find_worker(d, &args, removes_record(args.action), reply);
	if (!worker)
		return;
	reason = authorize_worker_action(reply, args.action, worker->id);
	if (reason) {
		reply_refuse(d, reply, EXIT_DENIED, reason);
		return;
	}
	if (args.action == WORKER_ACTION_REMOVE && announce_awaits_worker(d, worker)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_WORKERS_AWAITED);
		return;
	}
	struct worker_admin_state before = worker->admin;
	reason = apply_action(d, worker, &args, reply, text);
	if (!reason && args.action == WORKER_ACTION_REMOVE) {
		if (!args.force && refuse_loss(d, worker, args.powered_off, reply))
			return;
		release_vote(d, worker->id);
	}
	if (reason)
		reply_conflict(d, reply, reason);
	else if (!always_commits(d, worker, args.action) &&
		 admin_state_equal(&before, &worker->admin))
		send_status(d, worker, reply);
	else
		stage_action(d, worker, &args, reply);
}

static struct sole_files find_for_leave(struct director *d, struct worker_entry *node,
					uint64_t round)
{
	const bool is_new = node->leave_round != round;

	node->leave_round = round;
	return holders_find(d, node, is_new ? HOLDERS_NEW_LEAVE : HOLDERS_LEAVE);
}

static struct sole_files find_for_caller(struct director *d, struct worker_entry *node,
					 const struct worker_admin_request *args,
					 const struct principal *caller)
{
	if (caller->role == ACCESS_OPERATOR)
		return holders_find_of_owner(d, node, caller);
	if (args->action == WORKER_ACTION_LEAVE)
		return find_for_leave(d, node, args->leave_round);
	return holders_find(d, node,
			    args->action == WORKER_ACTION_REMOVE ? HOLDERS_REMOVAL : HOLDERS_DRAIN);
}

void rpc_handle_worker_results(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply)
{
	struct worker_admin_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, worker_admin_request_decode, &args))
		return;
	struct worker_entry *worker = find_worker(d, &args, true, reply);

	if (!worker)
		return;
	struct sole_files found = find_for_caller(d, worker, &args, &reply->caller);
	struct held_results results = describe_copies(worker, &found);

	/* A leave waits for as long as it hears that a count is pending. */
	if (args.action == WORKER_ACTION_LEAVE && held_results_are_pending(&results) &&
	    !result_moves_can_commit(d))
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
	else
		reply_body(reply, ENCODE_BODY(d, held_results_encode, &results), d->outbox);
	sole_files_fini(&found);
}

void rpc_workers_committed(struct director *d, const struct commit_action *action)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, action->subject);

	if (action->reply.request_id == 0)
		return;
	if (worker)
		send_status(d, worker, &action->reply);
	else
		reply_ok(&action->reply, d->outbox); /* it was removed */
}

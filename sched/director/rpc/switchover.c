/* Request handler for `witan director switch-over`.
 *
 * It chooses and checks the target; sched/director/control/role/failover.h moves the role. */
#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/model/role_codec.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/role.h"

static bool is_member(const struct worker_entry *worker)
{
	return worker->has_node_info;
}

/* Resolve a member's name or an id prefix. Returns false and writes `reason` unless exactly one
 * node matches. */
static bool find_node(const struct director *d, const char *text, struct worker_entry **out,
		      char reason[REASON_TEXT_MAX])
{
	uint32_t count = worker_table_match_name(&d->workers, text, is_member, out);

	if (count == 0)
		count = worker_table_match_id_prefix(&d->workers, text, NULL, out);
	if (count == 0)
		snprintf(reason, REASON_TEXT_MAX, "no node is called %.64s: see `witan members`",
			 text);
	else if (count > 1)
		snprintf(reason, REASON_TEXT_MAX, "more than one node is called %.64s: give its id",
			 text);
	return count == 1;
}

/* Returns NULL if the node can take over now, otherwise a message in `reason`. */
static const char *check_target(const struct director *d, const struct worker_entry *worker,
				char reason[REASON_TEXT_MAX])
{
	const struct standby *standby = standbys_find(d, worker->id);
	char name[NAME_MAX_LEN + 1];

	worker_entry_name(worker, name);
	if (worker->reboot.state == REBOOT_RESTARTING) {
		snprintf(reason, REASON_TEXT_MAX, "%s is rebooting: see `witan node reboots`",
			 name);
		return reason;
	}
	if (standbys_is_ready(standby))
		return NULL;
	if (id_equal(worker->id, d->config.self))
		snprintf(reason, REASON_TEXT_MAX, "%s is the director already", name);
	else if (worker->has_node_info && !worker->is_scheduler)
		snprintf(reason, REASON_TEXT_MAX,
			 "%s is a %s; only a scheduler can become director", name,
			 worker->is_worker ? "worker" : "member-only node");
	else if (!standby || !standby->reachable)
		snprintf(reason, REASON_TEXT_MAX, "%s is unreachable", name);
	else if (!standby->is_voter)
		snprintf(reason, REASON_TEXT_MAX, "%s is not a voter yet: see `witan director`",
			 name);
	else
		snprintf(reason, REASON_TEXT_MAX, "%s is not up to date: see `witan director`",
			 name);
	return reason;
}

static void start_switchover(struct director *d, const struct switchover_request *args,
			     struct id node, const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];

	if (failover_local_attempts(d) > 0 && !args->force && !args->wait) {
		snprintf(reason, sizeof(reason),
			 "the director's own worker is running %u job(s); use --wait, or --force "
			 "to switch anyway",
			 failover_local_attempts(d));
		reply_conflict(d, reply, reason);
		return;
	}
	failover_switch_over(d, node, args, reply);
}

void rpc_handle_switchover(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	const struct standby *ready = standbys_first_ready(d);
	const struct role_record *role = failover_role(d);
	struct worker_entry *worker = NULL;
	char text[REASON_TEXT_MAX];
	struct switchover_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, switchover_request_decode, &args))
		return;
	if (failover_is_shutting_down(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "the director is shutting down; try again");
		return;
	}
	if (failover_in_progress(d) || failover_is_overriding_hold(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "a change of director is already in progress; try again");
		return;
	}
	/* A preference overrides neither a hold, another preferred director nor an operator. */
	if (args.preferred &&
	    (failover_hold(d) || d->config.preferred || (role && role->by_operator))) {
		reply_conflict(d, reply,
			       "preference ignored: the role is held, or the director is preferred "
			       "or was chosen by an operator");
		return;
	}
	if (args.to[0] && !find_node(d, args.to, &worker, text)) {
		reply_refuse(d, reply, EXIT_USAGE, text);
		return;
	}
	if (failover_hold(d) && (!worker || id_equal(worker->id, d->config.self))) {
		failover_override_hold(d, reply);
		return;
	}
	const char *reason = worker  ? check_target(d, worker, text)
			     : ready ? NULL
				     : "cannot switch over: no standby is up to date (uncoupled)";
	if (reason)
		reply_conflict(d, reply, reason);
	else
		start_switchover(d, &args, worker ? worker->id : ready->node, reply);
}

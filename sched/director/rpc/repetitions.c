/* A repetition gets a success with the first one's warning, unless its method has a response of its own. */
#include "sched/director/rpc/repetitions.h"

#include "sched/director/control/change_keys.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/model/role_codec.h"
#include "sched/director/rpc/workers.h"
#include "sched/shared/api/role.h"

/* The key commits before the role moves, so it proves only that the handover began. */
static void answer_switchover(struct director *d, const struct idempotency_record *first,
			      const struct reply_target *reply)
{
	const struct role_record *role = failover_role(d);

	if (failover_in_progress(d) || failover_hold(d) || !role ||
	    !id_equal(role->node, d->config.self)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "the change of director is still in progress; try again");
	} else if (!id_equal(first->subject, d->config.self)) {
		reply_conflict(d, reply,
			       "the switch-over began, but another scheduler than its target is "
			       "the director: see `witan director`");
	} else {
		struct role_change change = {.took_ms = role->outage_ms};

		memcpy(change.from, role->previous_name, sizeof(change.from));
		failover_node_name(d, d->config.self, change.to);
		reply_body(reply, ENCODE_BODY(d, switchover_response_encode, &change), d->outbox);
	}
}

static void answer_again(struct director *d, enum rpc_method method,
			 const struct idempotency_record *first, const struct reply_target *reply)
{
	if (first->is_unfinished)
		reply_conflict(d, reply, first->warning);
	else if (method == RPC_SWITCH_OVER)
		answer_switchover(d, first, reply);
	else if (method == RPC_DRILL)
		reply_body(reply, ENCODE_BODY(d, drill_start_response_encode, &first->epoch),
			   d->outbox);
	else if (method == RPC_WORKER_ADMIN)
		rpc_workers_committed(
			d, &(struct commit_action){.subject = first->subject, .reply = *reply});
	else
		reply_ok_with_warning(d, reply, first->warning[0] ? first->warning : NULL);
}

bool repetitions_answer(struct director *d, const struct rpc_request *request,
			struct reply_target *reply)
{
	const struct change_key key = change_keys_derive(request, &reply->caller);
	struct idempotency_record first;

	if (!rpc_method_info(request->method)->keyed) {
		reply_error(reply, EXIT_USAGE, "this request cannot have an idempotency key",
			    d->outbox);
	} else if (change_keys_is_pending(d, &key)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "the same request is being committed; try again");
	} else if (change_keys_find(d, &key, &first)) {
		answer_again(d, request->method, &first, reply);
	} else {
		reply->key = key;
		return false;
	}
	return true;
}

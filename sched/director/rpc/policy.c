/* The request handler for changes of the cluster's policy. */
#include "sched/shared/api/policy.h"

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/stored_policy.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"

static bool would_undo_a_change(const struct director *d, const struct policy *changes,
				const struct policy *known)
{
	const struct policy current = stored_policy_with(d, &(struct policy){0});

	return (policy_subtract(known, &current).given &
		policy_subtract(changes, &current).given) != 0;
}

void rpc_handle_policy_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply)
{
	char error[CONFIG_ERROR_MAX];
	struct policy_change args;
	struct policy changes, known;

	if (!DECODE_OR_REFUSE(d, request, reply, policy_change_decode, &args))
		return;
	if (!d->config.own_policy || policy_parse(args.settings, &changes) != OK ||
	    policy_parse(args.known, &known) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
		return;
	}
	const char *refusal = failover_check_writable(d);

	if (!refusal && stored_policy_is_changing(d))
		refusal = "another change of the policy is being committed; try again";
	if (!refusal && failover_holds_without_policy(d))
		refusal = "the first policy awaits the stopped director; try again";
	if (!refusal && would_undo_a_change(d, &changes, &known))
		refusal = "the policy has changed since this node saw it; try again";
	if (refusal) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, refusal);
		return;
	}
	const struct policy policy = stored_policy_with(d, &changes);

	if (policy_check(&policy, error) != OK) {
		reply_refuse(d, reply, EXIT_CONFIG, error);
		return;
	}
	/* Even without a difference it is written, because this director may have been deposed. */
	struct pending_batch *batch = stored_policy_stage(d, &policy);

	if (!stored_policy_has(d, &changes))
		txn_audit(d, batch, reply, "config set", policy_format(&changes).s);
	reply_ok_on_commit(batch, reply);
}

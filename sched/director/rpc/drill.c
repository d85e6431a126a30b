/* Request handler for `witan drill`, which rehearses the loss of the director. */
#include "sched/director/rpc/drill.h"

#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/api/role.h"

/* Returns an error message if the cluster would not survive the drill or the result would be
 * ambiguous, otherwise NULL. */
static const char *check_drill(const struct director *d)
{
	if (failover_hold(d) || failover_has_marker(d))
		return "cannot run a drill: the role is held for a stopped director; see `witan "
		       "director`";
	if (failover_in_progress(d))
		return "a change of director is already in progress; try again";
	if (!standbys_first_ready(d))
		return "cannot run a drill: no standby is up to date (uncoupled)";
	if (!standbys_have_quorum(d))
		return "cannot run a drill: the other voters have no quorum without the director";
	return NULL;
}

static void start_drill(struct director *d, const struct reply_target *reply)
{
	const char *reason = check_drill(d);
	char own_name[NAME_MAX_LEN + 1];

	if (reason) {
		reply_conflict(d, reply, reason);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	txn_audit(d, batch, reply, "drill", failover_node_name(d, d->config.self, own_name));
	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_START_DRILL, .reply = *reply});
}

/* Report the failover that followed epoch `before`. */
static void send_result(struct director *d, struct epoch before, const struct reply_target *reply)
{
	const struct role_record *role = failover_role(d);

	if (epoch_cmp(d->fence.epoch, before) <= 0 || failover_is_taking_role(d) || !role ||
	    !id_equal(role->node, d->config.self)) {
		reply_error(reply, EXIT_NO_DIRECTOR, "no failover has happened yet", d->outbox);
		return;
	}
	if (epoch_cmp(role->epoch, before) <= 0 || role->cause != ROLE_CAUSE_FAILED_OVER) {
		reply_error(reply, EXIT_ERROR, "the same director was elected again", d->outbox);
		return;
	}
	struct role_change change = {.took_ms = role->outage_ms};

	memcpy(change.from, role->previous_name, sizeof(change.from));
	failover_node_name(d, d->config.self, change.to);
	reply_body(reply, ENCODE_BODY(d, drill_result_response_encode, &change), d->outbox);
}

void rpc_handle_drill(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct drill_request args;

	if (drill_request_decode(request->arguments, &args) != OK)
		reply_error(reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, d->outbox);
	else if (args.start)
		start_drill(d, reply);
	else
		send_result(d, args.epoch, reply);
}

void rpc_drill_committed(struct director *d, const struct commit_action *action)
{
	struct notification notification = {.kind = NOTIFY_MUTE};

	must(d->serving);
	reply_body(&action->reply, ENCODE_BODY(d, drill_start_response_encode, &d->fence.epoch),
		   d->outbox);
	outbox_notify(d->outbox, &notification);
}

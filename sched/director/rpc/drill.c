/* The director rehearses its own loss: `witan drill`.
 *
 *     DRILL []  ->  refused, or the audit is committed -> answered, then NOTIFY_MUTE: for some seconds the store neither hears
 *                   nor says anything. Nobody is asked for leadership and nobody is told: the others find out, elect, and
 *                   take the role on as if we hung; when we hear again we stand by.
 *     DRILL [epoch]  ->  whoever directs after that epoch says how the role came to it. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/director/control/internal.h"

/* Why a loss of us would not be survived now, or could not be told from something else; NULL: it would. */
static const char *check_drill(const struct director *d)
{
	if (d->holding || d->is_held)
		return "the role is kept for a director that was stopped: see `witan director`";
	if (d->move.phase != HANDOVER_NONE || d->role_due)
		return "the role is moving already: ask again";
	if (!failover_ready_standby(d))
		return "uncoupled: no standby is up to date, nobody could take over";
	if (!d->keeps_vote)
		return "without the director the others are no quorum: nobody could take over";
	return NULL;
}

static void start_drill(struct director *d, const struct rpc_request *request,
			const struct reply_target *reply, struct outbox *outbox)
{
	const char *reason = check_drill(d);
	struct pending_batch *batch;
	char own_name[NAME_MAX_LEN + 1];

	if (reason) {
		d->stats.refused++;
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0}, reason);
		return;
	}
	batch = pending_batches_current(&d->batches);
	txn_audit(d, batch, request->uid, reply->peer.id, "drill",
		  failover_node_name(d, d->config.self, own_name));
	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_START_DRILL, .reply = *reply});
}

void rpc_drill_committed(struct director *d, const struct commit_action *action,
			 struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_MUTE};
	struct pack pack;

	must(d->serving);
	buffer_clear(&d->body);
	pack_init(&pack, &d->body);
	pack_array(&pack, 2);
	pack_u64(&pack, d->fence.epoch.generation);
	pack_u64(&pack, d->fence.epoch.term);
	must(pack_err(&pack) == OK);
	reply_send(outbox, &action->reply, EXIT_OK, buffer_bytes(&d->body), "");
	outbox_notify(outbox, &notification);
}

/* How the role came to us, after that epoch. */
static void send_result(struct director *d, struct epoch before, const struct reply_target *reply,
			struct outbox *outbox)
{
	const struct role_record *role = &d->role;
	char own_name[NAME_MAX_LEN + 1];
	struct pack p;

	if (epoch_cmp(d->fence.epoch, before) <= 0 || d->role_due || !d->has_role ||
	    !id_equal(role->node, d->config.self)) {
		reply_send(outbox, reply, EXIT_NO_DIRECTOR, (struct bytes){0},
			   "the role has not moved yet");
		return;
	}
	if (epoch_cmp(role->epoch, before) <= 0 || role->cause != ROLE_CAUSE_FAILED_OVER) {
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0},
			   "the same director was elected again");
		return;
	}
	buffer_clear(&d->body);
	pack_init(&p, &d->body);
	pack_array(&p, 3);
	pack_str(&p, role->previous_name);
	pack_str(&p, failover_node_name(d, d->config.self, own_name));
	pack_u64(&p, role->outage_ms);
	must(pack_err(&p) == OK);
	reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
}

void rpc_handle_drill(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox)
{
	struct epoch before = {0, 0};
	struct unpack u;

	unpack_init(&u, request->arguments);
	uint32_t fields = unpack_array(&u, 0);
	if (fields == 0 && !unpack_err(&u)) {
		start_drill(d, request, reply, outbox);
		return;
	}
	before.generation = unpack_u64(&u);
	before.term = unpack_u64(&u);
	if (unpack_err(&u))
		reply_send(outbox, reply, EXIT_USAGE, (struct bytes){0},
			   "the question can not be read");
	else
		send_result(d, before, reply, outbox);
}

/* The director and a person who moves its role: `witan director switch-over`, and the audit of what was moved. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/listing.h"
#include "sched/director/control/internal.h"
#include "sched/director/model/audit.h"

#define WAIT_MAX_US (LONG_POLL_MAX_MS * UINT64_C(1000))

/* --- SWITCH_OVER: [to, wait, force, preferred] --- */

struct ask {
	char to[NAME_MAX_LEN + 1]; /* "": whoever is up to date */
	bool wait, force, preferred;
};

static enum err ask_get(struct bytes arguments, struct ask *out)
{
	struct unpack u;
	struct ask a;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 4);
	unpack_str(&u, a.to, sizeof(a.to));
	a.wait = unpack_bool(&u);
	a.force = unpack_bool(&u);
	a.preferred = unpack_bool(&u);
	if (unpack_err(&u) == OK)
		unpack_skip(&u, n - 4);
	if (unpack_err(&u) == OK && !unpack_done(&u))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		*out = a;
	return unpack_err(&u);
}

/* A node by its name or the beginning of its id. False, and why, when there is not exactly one. */
static bool find_node(const struct director *d, const char *text, struct worker_entry **out,
		      char reason[160])
{
	uint32_t count = 0;

	for (int by_id = 0; by_id < 2 && count == 0; by_id++)
		for (uint32_t i = 0; i < d->workers.count; i++) {
			struct worker_entry *worker = d->workers.entries[i];
			bool is = by_id ? strncmp(id_text(worker->id).s, text, strlen(text)) == 0
					: worker->has_node_info && strcmp(worker->name, text) == 0;

			if (is && count++ == 0)
				*out = worker;
		}
	if (count == 0)
		snprintf(reason, 160, "no node is called %.64s: see `witan members`", text);
	else if (count > 1)
		snprintf(reason, 160, "more than one node is called %.64s: give its id", text);
	return count == 1;
}

/* Why the role can not go there; NULL: it can. */
static const char *check_target(const struct director *d, const struct worker_entry *worker,
				char reason[160])
{
	const struct standby *standby = failover_find_standby(d, worker->id);
	char name[NAME_MAX_LEN + 1];

	worker_entry_name(worker, name);
	if (failover_standby_is_ready(standby))
		return NULL;
	if (id_equal(worker->id, d->config.self))
		snprintf(reason, 160, "%s is the director already", name);
	else if (worker->has_node_info && !worker->is_scheduler)
		snprintf(reason, 160, "%s is a worker: only a scheduler can direct", name);
	else if (!standby || !standby->reachable)
		snprintf(reason, 160, "%s can not be reached now", name);
	else if (!standby->is_voter)
		snprintf(reason, 160, "%s does not vote yet: see `witan director`", name);
	else
		snprintf(reason, 160, "%s is not up to date: see `witan director`", name);
	return reason;
}

static void refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		   const char *reason, struct outbox *outbox)
{
	d->stats.refused++;
	reply_send(outbox, reply, code, (struct bytes){0}, reason);
}

/* Who leads while the role is held for another takes it on. */
static void failover_override_hold(struct director *d, const struct rpc_request *request,
				   const struct reply_target *reply, struct outbox *outbox)
{
	char text[AUDIT_TEXT_MAX], own_name[NAME_MAX_LEN + 1];

	must(d->holding);
	snprintf(text, sizeof(text), "%s -> %s", d->held.name,
		 failover_node_name(d, d->config.self, own_name));
	end_hold(d, "a person switched over", true, outbox);
	txn_audit(d, pending_batches_current(&d->batches), request->uid, reply->peer.id,
		  "switch-over", text);
	d->role_reply = *reply;
	d->role_called = true;
}

static void start_switchover(struct director *d, const struct rpc_request *request,
			     const struct ask *args, struct id node,
			     const struct reply_target *reply, struct outbox *outbox)
{
	struct handover *handover = &d->move;
	char reason[160];

	if (failover_local_attempts(d) > 0 && !args->force && !args->wait) {
		snprintf(reason, sizeof(reason),
			 "the director's own worker runs %u: --wait waits for it, --force lets it "
			 "go "
			 "on",
			 failover_local_attempts(d));
		refuse(d, reply, EXIT_ERROR, reason, outbox);
		return;
	}
	*handover = (struct handover){.reply_pending = true,
				      .target = node,
				      .reply = *reply,
				      .uid = request->uid,
				      .started_us = d->now_us,
				      .deadline_us = d->now_us + WAIT_MAX_US,
				      .marker.by_operator = !args->preferred};
	if (failover_local_attempts(d) > 0 && !args->force)
		handover->phase = HANDOVER_WAITING;
	else
		start_marking(d, node, HANDOVER_MARKER_TTL_US);
}

void rpc_handle_switchover(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox)
{
	const struct standby *ready = failover_ready_standby(d);
	struct worker_entry *worker = NULL;
	char text[160];
	const char *reason;
	struct ask args;

	if (ask_get(request->arguments, &args) != OK) {
		refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	if (d->ends) {
		refuse(d, reply, EXIT_NO_DIRECTOR, "the director is being stopped: ask again",
		       outbox);
		return;
	}
	if (d->move.phase != HANDOVER_NONE || d->role_due || d->role_called) {
		refuse(d, reply, EXIT_NO_DIRECTOR, "the role is moving already: ask again", outbox);
		return;
	}
	if (args.preferred && (d->holding || d->config.preferred || d->role.by_operator)) {
		refuse(d, reply, EXIT_ERROR, "a preference does not count now", outbox);
		return;
	}
	if (args.to[0] && !find_node(d, args.to, &worker, text)) {
		refuse(d, reply, EXIT_USAGE, text, outbox);
		return;
	}
	if (d->holding && (!worker || id_equal(worker->id, d->config.self))) {
		failover_override_hold(d, request, reply, outbox);
		return;
	}
	reason = worker  ? check_target(d, worker, text)
		 : ready ? NULL
			 : "uncoupled: no standby is up to date";
	if (reason)
		refuse(d, reply, EXIT_ERROR, reason, outbox);
	else
		start_switchover(d, request, &args, worker ? worker->id : ready->node, reply,
				 outbox);
}

/* --- AUDIT: [limit] --- */

void rpc_handle_audit(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox)
{
	struct unpack u;
	struct listing_builder listing;
	uint32_t n, limit;

	unpack_init(&u, request->arguments);
	n = unpack_array(&u, 1);
	limit = unpack_u32(&u);
	if (unpack_err(&u) == OK)
		unpack_skip(&u, n - 1);
	if (unpack_err(&u) != OK) {
		refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	listing_init(&listing, audit_columns, FRAME_MAX / 2);
	audit_write_listing(d->map, limit, &listing);
	buffer_clear(&d->body);
	if (listing_encode(&listing, &d->body) == OK)
		reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
	else
		refuse(d, reply, EXIT_ERROR, "the table is too large: ask for fewer rows", outbox);
	listing_fini(&listing);
}

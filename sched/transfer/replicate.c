/* The second copy of a blob: the director asks another scheduler to fetch it. */
#include "core/base/grow.h"
#include "sched/transfer/internal.h"

struct copy_request {
	struct blob_request args;
	struct peer_round round;
	uint64_t request_id;
};

struct blob_poll {
	struct caller caller;
	struct blob_id id;
	bool replicated;
	uint64_t deadline_us;
};

static void send_copy(struct transfer *t, struct copy_request *copy, struct outbox *outbox)
{
	copy->request_id = ++t->last_serial;
	copy->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	peer_round_send(&copy->round, RPC_BLOB_COPY, copy->request_id, &copy->args, outbox);
}

static void try_next_peer(struct transfer *t, struct copy_request *copy, struct outbox *outbox)
{
	if (peer_round_next(t, &copy->round))
		send_copy(t, copy, outbox);
}

enum blob_state replicas_want(struct transfer *t, const struct blob_id *id, struct outbox *outbox)
{
	const enum blob_state here = blob_fetches_want(t, id, id_none, outbox);
	const struct blob *blob = blob_table_find(&t->table, id);

	if (blob && t->now_us < blob->confirmed_until_us)
		return BLOB_READY;
	if (here != BLOB_READY || !schedulers_any_live(t))
		return here;
	for (uint32_t i = 0; i < t->copy_count; i++)
		if (blob_id_equal(&t->copies[i].args.id, id))
			return t->copies[i].round.failed ? t->copies[i].round.failure
							 : BLOB_PENDING;
	if (t->copy_count == TASKS_MAX)
		return BLOB_PENDING;
	GROW(t->copies, t->copy_capacity, t->copy_count + 1, 2);
	struct copy_request *copy = &t->copies[t->copy_count++];

	*copy = (struct copy_request){.args.id = *id,
				      .round = peer_round_begin(t, BLOB_UNREACHABLE)};
	copy->round.next = id->hash[0]; /* ask the same scheduler again next time */
	try_next_peer(t, copy, outbox);
	return BLOB_PENDING;
}

static enum blob_state decode_answer(struct bytes frame)
{
	struct rpc_response response;
	struct blob_status status;

	if (rpc_response_decode(frame, &response) != OK || response.code == EXIT_USAGE)
		return BLOB_UNSUPPORTED;
	/* It misses what we have only if its gossip takes us for dead. */
	if (blob_status_decode(response.body, &status) != OK || status.state == BLOB_MISSING)
		return BLOB_UNREACHABLE;
	return status.state;
}

static void handle_answer(struct transfer *t, struct copy_request *copy, enum blob_state state,
			  struct outbox *outbox)
{
	struct blob *blob = blob_table_find(&t->table, &copy->args.id);

	if (state == BLOB_READY || !blob) {
		if (blob)
			blob->confirmed_until_us = t->now_us + CONFIRMED_US;
		*copy = t->copies[--t->copy_count];
	} else if (state == BLOB_PENDING) {
		send_copy(t, copy, outbox);
	} else {
		copy->round.failure = state;
		try_next_peer(t, copy, outbox);
	}
}

void replicas_step(struct transfer *t, const struct event *event, struct outbox *outbox)
{
	for (uint32_t i = t->copy_count; i-- > 0;) {
		struct copy_request *copy = &t->copies[i];

		peer_round_check_loss(&copy->round, event);
		if (event->kind == EVENT_FRAME && !copy->round.failed &&
		    event->frame.request_id == copy->request_id &&
		    id_equal(event->frame.peer.id, copy->round.peer.id))
			handle_answer(t, copy, decode_answer(event->frame.body), outbox);
	}
}

void replicas_poll(struct transfer *t, const struct caller *caller, const struct blob_id *id,
		   bool replicated, struct outbox *outbox)
{
	struct blob *blob = blob_table_find(&t->table, id);

	if (t->poll_count == POLLS_MAX) {
		caller_refuse(caller, EXIT_NO_DIRECTOR, "too many uploads are in progress", outbox);
		return;
	}
	/* The answer has to stay valid until the caller has submitted its job. */
	if (blob && blob->confirmed_until_us < t->now_us + CONFIRMED_US / 2)
		blob->confirmed_until_us = 0;
	if (blob && blob->checked_until_us < t->now_us + BLOB_CHECK_US / 2)
		blob->checked_until_us = 0;
	GROW(t->polls, t->poll_capacity, t->poll_count + 1, 4);
	t->polls[t->poll_count++] =
		(struct blob_poll){*caller, *id, replicated, t->now_us + POLL_US};
}

static bool answer_poll(struct transfer *t, const struct blob_poll *poll, struct outbox *outbox)
{
	const struct blob_status status = {
		.state = poll->replicated ? replicas_want(t, &poll->id, outbox)
					  : blob_fetches_want(t, &poll->id, id_none, outbox),
		.id = poll->id,
		.degraded = t->scheduler_count > 0 && !schedulers_any_live(t)};

	if (status.state == BLOB_PENDING && t->now_us < poll->deadline_us)
		return false;
	caller_send_status(&poll->caller, &status, outbox);
	return true;
}

void replicas_turn(struct transfer *t, struct outbox *outbox)
{
	for (uint32_t i = t->copy_count; i-- > 0;) {
		if (t->now_us < t->copies[i].round.deadline_us)
			continue;
		if (t->copies[i].round.failed)
			t->copies[i] = t->copies[--t->copy_count];
		else
			try_next_peer(t, &t->copies[i], outbox);
	}
	for (uint32_t i = t->poll_count; i-- > 0;)
		if (answer_poll(t, &t->polls[i], outbox))
			t->polls[i] = t->polls[--t->poll_count];
}

uint64_t replicas_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->copy_count; i++)
		due_us = earliest(due_us, t->copies[i].round.deadline_us);
	for (uint32_t i = 0; i < t->poll_count; i++)
		due_us = earliest(due_us, t->polls[i].deadline_us);
	return due_us;
}

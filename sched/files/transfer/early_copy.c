/* Asks another scheduler to fetch each part of an upload as soon as it has arrived. The answers
 * confirm nothing. They only leave less to do for the copy of the root (replicate.c), which asks the
 * schedulers in the same order. */
#include "core/base/grow.h"
#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/files/blob_parts.h"

struct early_copy {
	struct blob_id id;
	struct peer_round round;
	uint64_t request_id; /* 0 until it is among the first of the queue */
};

static uint32_t active_count(const struct transfer *t)
{
	return (uint32_t)min_u64(t->early_copy_count, PART_FETCHES_MAX);
}

void early_copies_add(struct transfer *t, const struct blob_id *id)
{
	if (!schedulers_any_live(t) || t->early_copy_count == BLOB_PARTS_MAX)
		return;
	GROW(t->early_copies, t->early_copy_capacity, t->early_copy_count + 1, 8);
	t->early_copies[t->early_copy_count++] = (struct early_copy){.id = *id};
}

static void send_request(struct transfer *t, struct early_copy *copy)
{
	const struct blob_request args = {.id = copy->id, .is_early = true};

	copy->request_id = ++t->last_serial;
	copy->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	peer_round_send(&copy->round, RPC_BLOB_COPY, copy->request_id, &args, t->outbox);
}

static void handle_response(struct transfer *t, uint32_t index, const struct rpc_response *response)
{
	struct early_copy *copy = &t->early_copies[index];
	struct blob_status status;

	if (blob_status_decode(response->body, &status) != OK)
		status = (struct blob_status){.state = BLOB_UNREACHABLE};
	if (status.state == BLOB_READY)
		REMOVE_AT(t->early_copies, t->early_copy_count, index);
	else if (status.state == BLOB_PENDING)
		send_request(t, copy);
	else
		copy->round.deadline_us = t->now_us;
}

void early_copies_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = active_count(t); i-- > 0;) {
		struct early_copy *copy = &t->early_copies[i];
		struct rpc_response response;

		if (copy->request_id == 0)
			continue;
		peer_round_check_loss(&copy->round, event);
		if (result_call_matches(event, &copy->round.peer, copy->request_id, &response))
			handle_response(t, i, &response);
	}
}

/* Returns false if no scheduler is left to ask. */
static bool advance(struct transfer *t, struct early_copy *copy)
{
	if (copy->request_id == 0) {
		copy->round = peer_round_begin(t, BLOB_UNREACHABLE);
		copy->round.next = copy->id.uid;
	} else if (t->now_us < copy->round.deadline_us) {
		return true;
	}
	if (!peer_round_next(t, &copy->round))
		return false;
	send_request(t, copy);
	return true;
}

void early_copies_turn(struct transfer *t)
{
	for (uint32_t i = 0; i < active_count(t);) {
		if (advance(t, &t->early_copies[i]))
			i++;
		else
			REMOVE_AT(t->early_copies, t->early_copy_count, i);
	}
}

uint64_t early_copies_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < active_count(t); i++)
		due_us = min_u64(due_us, t->early_copies[i].round.deadline_us);
	return due_us;
}

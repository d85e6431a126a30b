/* The other schedulers, and requests to them. */
#include <string.h>

#include "core/base/grow.h"
#include "core/machine/respond.h"
#include "sched/files/transfer/internal.h"
#include "sched/shared/job/records/state_key.h"

#define REPLACED_WAIT_US (86400 * SECOND_US)

static struct scheduler_peer *find_scheduler(const struct transfer *t, struct id id)
{
	for (uint32_t i = 0; i < t->scheduler_count; i++)
		if (id_equal(t->schedulers[i].peer.id, id))
			return &t->schedulers[i];
	return NULL;
}

static bool has_record(const struct transfer *t, struct id id)
{
	return t->config.map && state_find(t->config.map, state_key_worker(id), &(struct bytes){0});
}

static bool was_removed(const struct transfer *t, struct id id)
{
	return t->config.map &&
	       state_find(t->config.map, state_key_removal(id), &(struct bytes){0});
}

/* Whether the record of its worker has expired. */
static bool is_unregistered(const struct transfer *t, const struct scheduler_peer *other)
{
	return t->config.map && other->has_worker && !has_record(t, other->peer.id);
}

/* Whether it is down, and may return with its blobs. */
static bool is_awaited(const struct transfer *t, const struct scheduler_peer *other)
{
	if (other->live || t->now_us >= other->awaited_until_us || was_removed(t, other->peer.id))
		return false;
	return t->now_us < other->down_since_us + REPLACED_WAIT_US || !is_unregistered(t, other);
}

/* Gossip does not say whether a new scheduler replaces one that is down, so that gets time to return. */
static void presume_one_replaced(struct transfer *t)
{
	for (uint32_t i = 0; i < t->scheduler_count; i++) {
		struct scheduler_peer *other = &t->schedulers[i];

		if (!other->live && other->awaited_until_us == UINT64_MAX) {
			other->awaited_until_us = t->now_us + REPLACED_WAIT_US;
			return;
		}
	}
}

/* Takes the slot of an awaited scheduler only if the table is full. NULL if all slots are live. */
static struct scheduler_peer *add_scheduler(struct transfer *t)
{
	const bool full = t->scheduler_count == STORE_MEMBERS_MAX;

	presume_one_replaced(t);
	for (uint32_t i = 0; i < t->scheduler_count; i++)
		if (!t->schedulers[i].live && (full || !is_awaited(t, &t->schedulers[i])))
			return &t->schedulers[i];
	if (full)
		return NULL;
	GROW(t->schedulers, t->scheduler_capacity, t->scheduler_count + 1, 4);
	return &t->schedulers[t->scheduler_count++];
}

void schedulers_handle_member(struct transfer *t, const struct notification *notification)
{
	const struct node_info *info = notification->member.info;
	const bool live =
		notification->member.state <= MEMBER_SUSPECT && (info->roles & ROLE_SCHEDULER);

	if (notification->member.view != VIEW_ALL || id_equal(info->id, t->config.self))
		return;
	struct scheduler_peer *known = find_scheduler(t, info->id);
	const bool went_down = known && known->live && !live;

	if (!known && live)
		known = add_scheduler(t);
	if (!known)
		return;
	known->peer = (struct peer){.id = info->id, .addr = info->addr};
	known->has_worker = (info->roles & ROLE_WORKER) || has_record(t, info->id);
	if (went_down)
		known->down_since_us = t->now_us;
	known->live = live;
	if (live)
		known->awaited_until_us = UINT64_MAX;
	else if (!(info->roles & ROLE_SCHEDULER)) /* it has returned as a worker */
		known->awaited_until_us = 0;
	memcpy(known->name, info->name, sizeof(known->name));
}

bool schedulers_sent(const struct transfer *t, const struct event *frame)
{
	return frame->frame.purpose != PURPOSE_LOCAL && !frame->frame.worker_only &&
	       find_scheduler(t, frame->frame.peer.id);
}

static uint32_t count_live(const struct transfer *t)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->scheduler_count; i++)
		count += t->schedulers[i].live;
	return count;
}

bool schedulers_any_live(const struct transfer *t)
{
	return count_live(t) > 0;
}

bool schedulers_any_awaited(const struct transfer *t)
{
	for (uint32_t i = 0; i < t->scheduler_count; i++)
		if (is_awaited(t, &t->schedulers[i]))
			return true;
	return false;
}

bool schedulers_all_live(const struct transfer *t)
{
	return !schedulers_any_awaited(t) && (schedulers_any_live(t) || t->config.map);
}

bool schedulers_store_instead(const struct transfer *t)
{
	return t->now_us < t->disk_failed_until_us && count_live(t) >= 2;
}

const struct peer *schedulers_find_director(const struct transfer *t)
{
	const struct scheduler_peer *director =
		find_scheduler(t, t->config.director(t->config.context));

	return director && director->live ? &director->peer : NULL;
}

const char *schedulers_name(const struct transfer *t, struct id id)
{
	const struct scheduler_peer *other = find_scheduler(t, id);
	const char *name = id_equal(id, t->config.self) ? t->config.name
			   : other                      ? other->name
							: NULL;

	return name ? name : "unknown";
}

void schedulers_prefer(struct transfer *t, struct id id)
{
	const struct scheduler_peer *other = find_scheduler(t, id);

	if (other)
		t->rotation = (uint32_t)(other - t->schedulers);
}

struct peer_round peer_round_begin(struct transfer *t, enum blob_state failure)
{
	/* Otherwise one scheduler would get the turns of all that are down before it. */
	if (schedulers_any_live(t))
		while (!t->schedulers[t->rotation % t->scheduler_count].live)
			t->rotation++;
	return (struct peer_round){
		.next = t->rotation++, .left = t->scheduler_count, .failure = failure};
}

bool peer_round_next(struct transfer *t, struct peer_round *round)
{
	while (round->left > 0) {
		const struct scheduler_peer *next =
			&t->schedulers[round->next++ % t->scheduler_count];

		round->left--;
		if (next->live) {
			round->peer = next->peer;
			round->deadline_us = t->now_us + PEER_TIMEOUT_US;
			return true;
		}
	}
	round->failed = t->turn_again = true;
	round->deadline_us = t->now_us + RETRY_US;
	return false;
}

void peer_round_check_loss(struct peer_round *round, const struct event *event)
{
	bool lost = false;

	if (event->kind == EVENT_LINK && !event->link.up && event->link.purpose == PURPOSE_BULK)
		lost = id_equal(event->link.peer.id, round->peer.id) ||
		       addr_equal(event->link.peer.addr, round->peer.addr);
	else if (event->kind == EVENT_NOTIFICATION && event->notification.kind == NOTIFY_MEMBER)
		lost = event->notification.member.state >= MEMBER_DEAD &&
		       id_equal(event->notification.member.info->id, round->peer.id);
	if (lost && !round->failed)
		round->deadline_us = event->now_us;
}

void peer_round_send(const struct peer_round *round, enum rpc_method method, uint64_t request_id,
		     const struct blob_request *args, struct outbox *outbox)
{
	const struct bytes arguments = OUTBOX_ENCODE(outbox, blob_request_encode, args);
	const struct rpc_request request = {
		.method = (uint8_t)method, .uid = UINT32_MAX, .arguments = arguments};

	outbox_send_request(outbox, &round->peer, PURPOSE_BULK, request_id, &request);
}

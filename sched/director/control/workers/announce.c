/* Announcements, which ask a worker to attach to this director. */
#include "sched/director/control/workers/announce.h"

#include "core/base/must.h"
#include "sched/director/control/context.h"

#define ANNOUNCE_RETRY_US UINT64_C(1000000)
#define ATTACH_WAIT_US    (3 * ANNOUNCE_RETRY_US)

struct announce_state {
	bool broadcasting;
	struct id cursor;      /* last worker that the broadcast has reached */
	uint64_t retry_us;     /* when to repeat possibly lost announcements; 0 if none */
	bool reattach_pending; /* some worker has must_reattach set */
};

bool announce_is_needed(const struct worker_entry *worker)
{
	bool alive = worker->has_node_info ? worker->member_state == MEMBER_ALIVE
					   : worker_entry_is_linked(worker);

	return !worker_entry_is_attached(worker) && alive &&
	       (worker->is_worker || worker->registered);
}

bool announce_wait_has_ended(const struct director *d)
{
	return d->now_us >= d->serving_since_us + ATTACH_WAIT_US;
}

bool announce_awaits_worker(const struct director *d, const struct worker_entry *worker)
{
	if (announce_wait_has_ended(d))
		return false;
	if (!worker->registered || worker_entry_is_attached(worker) ||
	    worker->last_contact_us >= d->serving_since_us)
		return false;
	/* A scheduler that has restarted may not have heard of the worker by gossip yet. */
	return worker->has_node_info ? worker_entry_is_live(worker) : worker->absence.since_us == 0;
}

bool announce_awaits_any_worker(const struct director *d)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (announce_awaits_worker(d, d->workers.entries[i]))
			return true;
	return false;
}

void announce_to_worker(struct director *d, struct worker_entry *worker)
{
	struct director_announce message = {.fence = d->fence};

	must(d->serving);
	if (!worker_entry_is_linked(worker))
		worker_entry_set_peer(worker,
				      &(struct peer){.id = worker->id, .addr = worker->addr});
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_ANNOUNCE, 0,
		     ENCODE_BODY(d, director_announce_encode, &message));
}

/* Spread over several turns, so that the first workers attach and get jobs while the rest are
 * still being contacted. */
static void continue_broadcast(struct director *d)
{
	uint32_t left = ANNOUNCEMENTS_PER_TURN;

	for (uint32_t i = worker_table_upper_bound(&d->workers, d->announce->cursor);
	     i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!announce_is_needed(worker))
			continue;
		if (left-- == 0)
			return;
		announce_to_worker(d, worker);
		d->announce->cursor = worker->id;
	}
	d->announce->broadcasting = false;
}

void announce_to_all(struct director *d)
{
	d->announce->broadcasting = true;
	d->announce->cursor = (struct id){0};
	continue_broadcast(d);
}

/* Send the first broadcast when this node starts serving. */
static void announce_start(struct director *d)
{
	d->announce->retry_us = 0;
	announce_to_all(d);
}

static void announce_stop(struct director *d)
{
	d->announce->broadcasting = false;
}

void announce_retry_later(struct director *d, struct worker_entry *worker)
{
	worker_entry_set_needs_announcement(worker, true);
	if (!d->announce->retry_us)
		d->announce->retry_us = d->now_us + ANNOUNCE_RETRY_US;
}

static void retry_announcements(struct director *d)
{
	uint32_t left = ANNOUNCEMENTS_PER_TURN;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker->needs_announcement)
			continue;
		if (left-- == 0)
			return;
		worker_entry_set_needs_announcement(worker, false);
		if (announce_is_needed(worker))
			announce_to_worker(d, worker);
	}
	d->announce->retry_us = 0;
}

void announce_reattach(struct director *d, struct worker_entry *worker)
{
	worker_entry_detach(worker);
	announce_to_worker(d, worker);
}

void announce_require_reattach(struct director *d, struct worker_entry *worker)
{
	if (!worker_entry_is_accepted(worker)) { /* no command waits for an answer from it */
		worker_entry_detach(worker);
		announce_retry_later(d, worker);
		return;
	}
	worker_entry_move_session(worker, WORKER_SESSION_MUST_REATTACH);
	d->announce->reattach_pending = true;
}

void announce_reattach_flagged(struct director *d)
{
	if (!d->serving || !d->announce->reattach_pending)
		return;
	d->announce->reattach_pending = false;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker_entry_must_reattach(worker))
			announce_reattach(d, worker);
	}
}

static void announce_turn(struct director *d)
{
	if (d->announce->broadcasting)
		continue_broadcast(d);
	if (d->announce->retry_us && d->now_us >= d->announce->retry_us)
		retry_announcements(d);
}

static uint64_t announce_deadline_us(const struct director *d)
{
	if (d->announce->broadcasting)
		return d->now_us;
	return d->announce->retry_us ? d->announce->retry_us : UINT64_MAX;
}

const struct director_module announce_module = {
	.state = MODULE_STATE(announce),
	.start = announce_start,
	.stop = announce_stop,
	.turn = announce_turn,
	.deadline_us = announce_deadline_us,
};

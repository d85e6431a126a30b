/* A director whose disk has failed opens new uploads on another scheduler.
 *
 * The client starts over after each failed write. Together these tries are a search, in which every
 * scheduler gets one: it declines only if a write of its own has failed since the search began. */
#include "core/base/grow.h"
#include "sched/files/transfer/internal.h"

struct redirect {
	struct caller caller;
	struct peer_round round;
	uint64_t request_id;
	uint32_t uid;
	bool forwarded;
};

static uint64_t search_age_us(struct transfer *t, uint32_t uid)
{
	uint64_t *started_us = &t->search_started_us[uid % SEARCHES_MAX];

	if (*started_us == 0)
		*started_us = t->now_us;
	return max_u64(t->now_us - *started_us, 1);
}

void redirects_receive(struct transfer *t, const struct caller *caller,
		       const struct blob_request *args)
{
	const bool has_failed = t->now_us < t->disk_failed_until_us;
	const uint64_t failure_age_us = t->now_us + DISK_FAILED_US - t->disk_failed_until_us;

	if (has_failed && (args->search_age_us == 0 || failure_age_us < args->search_age_us))
		caller_respond(caller, blob_state_error(BLOB_DISK_FAILED), t->outbox);
	else
		uploads_begin(t, caller,
			      (struct upload_options){.uid = args->id.uid, .forwarded = true});
}

/* If no scheduler accepts, the director tries its own disk, which may have room again. */
static void try_next_peer(struct transfer *t, struct redirect *r)
{
	const struct blob_request args = {.id = {.uid = r->uid, .size = 1},
					  .search_age_us = search_age_us(t, r->uid)};

	if (peer_round_next(t, &r->round)) {
		r->request_id = ++t->last_serial;
		r->round.deadline_us = t->now_us + REDIRECT_TIMEOUT_US;
		peer_round_send(&r->round, RPC_BLOB_RECEIVE, r->request_id, &args, t->outbox);
		return;
	}
	uploads_begin(t, &r->caller,
		      (struct upload_options){
			      .uid = r->uid, .forwarded = r->forwarded, .is_last_resort = true});
	*r = t->redirects[--t->redirect_count];
}

void redirects_begin_upload(struct transfer *t, const struct caller *caller,
			    const struct rpc_request *request)
{
	const bool forwarded = request->hops > 0;

	if (!schedulers_store_instead(t)) {
		uploads_begin(t, caller,
			      (struct upload_options){.uid = request->uid, .forwarded = forwarded});
	} else if (t->redirect_count == UPLOADS_MAX) {
		caller_refuse(caller, EXIT_NO_DIRECTOR, "too many uploads are in progress",
			      t->outbox);
	} else {
		GROW(t->redirects, t->redirect_capacity, t->redirect_count + 1, 2);
		t->redirects[t->redirect_count++] =
			(struct redirect){.caller = *caller,
					  .round = peer_round_begin(t, BLOB_UNREACHABLE),
					  .uid = request->uid,
					  .forwarded = forwarded};
		try_next_peer(t, &t->redirects[t->redirect_count - 1]);
	}
}

void redirects_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = t->redirect_count; i-- > 0;) {
		struct redirect *r = &t->redirects[i];
		struct rpc_response response;

		peer_round_check_loss(&r->round, event);
		if (event->kind != EVENT_FRAME || event->frame.request_id != r->request_id ||
		    !id_equal(event->frame.peer.id, r->round.peer.id))
			continue;
		/* A scheduler that is only busy has room, so the client waits for it. */
		if (rpc_response_decode(event->frame.body, &response) == OK &&
		    (response.code == EXIT_OK || response.code == EXIT_NO_DIRECTOR)) {
			caller_respond(&r->caller, response, t->outbox);
			*r = t->redirects[--t->redirect_count];
		} else {
			try_next_peer(t, r);
		}
	}
}

void redirects_turn(struct transfer *t)
{
	for (uint32_t i = t->redirect_count; i-- > 0;)
		if (t->now_us >= t->redirects[i].round.deadline_us)
			try_next_peer(t, &t->redirects[i]);
}

uint64_t redirects_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->redirect_count; i++)
		due_us = min_u64(due_us, t->redirects[i].round.deadline_us);
	return due_us;
}

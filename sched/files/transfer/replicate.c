/* The second copy of a blob: the director asks another scheduler to fetch it. If the director's own disk has failed, it asks two.
 * A scheduler that is leaving is only the last resort. */
#include "core/base/grow.h"
#include "sched/files/transfer/internal.h"

struct copy_request {
	struct blob_request args;
	struct peer_round round;
	uint64_t request_id;
	struct id failed_node; /* the source of the round's `failure` */
	uint32_t
		holders; /* while the blob is not here; two are relied on until the round's deadline */
	bool has_leaving_holder; /* not counted in `holders` */
	bool began_without_blob; /* so one holder was not enough, or there was none to copy from */
	bool counts_holders;     /* for replicas_count_others() */
	uint32_t unsure_count;   /* schedulers that were asked, and have given no clear answer */
};

struct blob_poll {
	struct caller caller;
	struct blob_id id;
	bool replicated, is_early;
	uint64_t deadline_us;
};

static void send_copy(struct transfer *t, struct copy_request *copy)
{
	copy->request_id = ++t->last_serial;
	copy->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	peer_round_send(&copy->round, RPC_BLOB_COPY, copy->request_id, &copy->args, t->outbox);
}

static void confirm_blob(const struct transfer *t, struct blob *blob, bool is_replicated)
{
	blob->confirmed_until_us = t->now_us + CONFIRMED_US;
	blob->is_replicated = is_replicated;
}

static void try_next_peer(struct transfer *t, struct copy_request *copy)
{
	if (peer_round_next(t, &copy->round)) {
		copy->unsure_count++;
		send_copy(t, copy);
		return;
	}
	struct blob *blob = parts_find_whole(t, &copy->args.id);

	if (blob && copy->has_leaving_holder)
		confirm_blob(t, blob, false);
}

static struct copy_request *find_copy(const struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = 0; i < t->copy_count; i++)
		if (blob_id_equal(&t->copies[i].args.id, id))
			return &t->copies[i];
	return NULL;
}

static bool has_ended(const struct copy_request *copy)
{
	return copy->round.failed || copy->holders == 2;
}

static void start_copy(struct transfer *t, const struct blob_id *id)
{
	if (t->copy_count == TASKS_MAX)
		return;
	GROW(t->copies, t->copy_capacity, t->copy_count + 1, 2);
	struct copy_request *copy = &t->copies[t->copy_count++];

	*copy = (struct copy_request){.args.id = *id,
				      .round = peer_round_begin(t, BLOB_UNREACHABLE),
				      .began_without_blob = !parts_find_whole(t, id)};
	/* Ask the same scheduler again next time, and the one that has the owner's other parts. */
	copy->round.next = id->parts_size > 0 ? id->uid : id->hash[0];
	try_next_peer(t, copy);
}

/* For a blob that is here. A round that began before it arrived may have failed only for that. */
static void forget_early_failure(struct transfer *t, const struct blob_id *id)
{
	struct copy_request *copy = find_copy(t, id);

	if (copy && copy->round.failed && copy->began_without_blob)
		*copy = t->copies[--t->copy_count];
}

struct replica_state replicas_want(struct transfer *t, const struct blob_id *id)
{
	const enum blob_state here = blob_fetches_want(t, id, id_none);
	const struct blob *blob = parts_find_whole(t, id);

	if (blob)
		forget_early_failure(t, id);
	const struct copy_request *copy = find_copy(t, id);
	const bool needs_two_others = !blob && schedulers_store_instead(t) &&
				      (here == BLOB_PENDING || here == BLOB_DISK_FAILED);

	if ((blob && t->now_us < blob->confirmed_until_us) || (copy && copy->holders == 2))
		return (struct replica_state){.state = BLOB_READY};
	if (!needs_two_others && (here != BLOB_READY || !schedulers_any_live(t)))
		return (struct replica_state){here, t->config.self};
	if (!copy)
		start_copy(t, id);
	else if (copy->round.failed && here != BLOB_PENDING)
		return (struct replica_state){copy->round.failure, copy->failed_node};
	return (struct replica_state){.state = BLOB_PENDING};
}

struct other_holders replicas_count_others(struct transfer *t, const struct blob_id *id)
{
	if (!find_copy(t, id))
		start_copy(t, id);
	struct copy_request *copy = find_copy(t, id);

	if (!copy)
		return (struct other_holders){.is_pending = true};
	copy->counts_holders = true;
	return (struct other_holders){.is_pending = !has_ended(copy),
				      .staying = copy->holders,
				      .has_leaving = copy->has_leaving_holder,
				      .is_uncertain = copy->unsure_count > 0};
}

void replicas_forget(struct transfer *t, const struct blob_id *id)
{
	struct blob *blob = blob_table_find(&t->table, id);
	struct copy_request *copy = find_copy(t, id);

	if (blob)
		blob->confirmed_until_us = 0;
	if (copy)
		*copy = t->copies[--t->copy_count];
}

void replicas_forget_all(struct transfer *t)
{
	for (uint32_t i = 0; i < t->table.count; i++) {
		t->table.blobs[i].confirmed_until_us = 0;
		t->table.blobs[i].is_replicated = false;
	}
	t->copy_count = 0;
	t->turn_again = true; /* the callers ask again */
}

static struct blob_status decode_answer(struct bytes frame)
{
	struct rpc_response response;
	struct blob_status status;

	if (rpc_response_decode(frame, &response) != OK ||
	    blob_status_decode(response.body, &status) != OK)
		return (struct blob_status){.state = BLOB_UNREACHABLE};
	return status;
}

static void handle_holder(struct transfer *t, struct copy_request *copy, bool is_leaving)
{
	struct blob *blob = parts_find_whole(t, &copy->args.id);

	if (is_leaving) {
		copy->has_leaving_holder = true;
		try_next_peer(t, copy);
	} else if (blob) {
		confirm_blob(t, blob, true);
		*copy = t->copies[--t->copy_count];
	} else if (++copy->holders == 2) {
		copy->round.deadline_us = t->now_us + CONFIRMED_US;
	} else {
		try_next_peer(t, copy);
	}
}

static void handle_answer(struct transfer *t, struct copy_request *copy, struct blob_status answer)
{
	const enum blob_state state = answer.state;

	if (!parts_find_whole(t, &copy->args.id) && !schedulers_store_instead(t) &&
	    !copy->counts_holders) {
		*copy = t->copies[--t->copy_count];
		return;
	}
	if (state == BLOB_PENDING) {
		send_copy(t, copy);
		return;
	}
	/* A failed disk may still have the blob. */
	if (state == BLOB_READY || state == BLOB_MISSING || state == BLOB_QUOTA_FULL ||
	    state == BLOB_TOO_LARGE)
		copy->unsure_count--;
	if (state == BLOB_READY) {
		handle_holder(t, copy, answer.is_leaving);
		return;
	}
	/* It misses what we have only if its gossip takes us for dead. */
	copy->round.failure = state == BLOB_MISSING ? BLOB_UNREACHABLE : state;
	copy->failed_node = copy->round.peer.id;
	try_next_peer(t, copy);
}

void replicas_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = t->copy_count; i-- > 0;) {
		struct copy_request *copy = &t->copies[i];

		peer_round_check_loss(&copy->round, event);
		if (event->kind == EVENT_FRAME && !has_ended(copy) &&
		    event->frame.request_id == copy->request_id &&
		    id_equal(event->frame.peer.id, copy->round.peer.id))
			handle_answer(t, copy, decode_answer(event->frame.body));
	}
}

void replicas_poll(struct transfer *t, const struct caller *caller, const struct blob_request *args,
		   bool replicated)
{
	const struct blob_id *id = &args->id;
	struct blob *blob = blob_table_find(&t->table, id);
	struct copy_request *copy = find_copy(t, id);

	if (t->poll_count == POLLS_MAX) {
		caller_refuse(caller, EXIT_NO_DIRECTOR, "too many uploads are in progress",
			      t->outbox);
		return;
	}
	t->version++;
	/* A client asks before and after it uploads, possibly to another scheduler. */
	blob_fetches_forget_missing(t, id);
	if (copy && !blob && copy->round.failed)
		*copy = t->copies[--t->copy_count];
	copy = find_copy(t, id);
	/* The answer has to stay valid until the caller has submitted its job. */
	if (blob && blob->confirmed_until_us < t->now_us + CONFIRMED_US / 2)
		blob->confirmed_until_us = 0;
	if (copy && copy->holders == 2 && copy->round.deadline_us < t->now_us + CONFIRMED_US / 2)
		*copy = t->copies[--t->copy_count];
	if (blob && blob->checked_until_us < t->now_us + BLOB_CHECK_US / 2) {
		blob->checked_until_us = 0;
		/* Hashing a small one takes a single read too, and the client can still resend it. */
		blob->is_suspect = blob->is_suspect || id->size <= FILE_CHUNK_MAX;
	}
	GROW(t->polls, t->poll_capacity, t->poll_count + 1, 4);
	t->polls[t->poll_count++] =
		(struct blob_poll){*caller, *id, replicated, args->is_early, t->now_us + POLL_US};
}

/* For RPC_BLOB_COPY. */
static enum blob_state want_copy(struct transfer *t, const struct blob_poll *poll)
{
	if (poll->is_early) {
		if (staging_find(t, &poll->id))
			return BLOB_READY;
		schedulers_prefer(t, poll->caller.peer.id); /* the only one that has it */
	}
	return blob_fetches_want(t, &poll->id, id_none);
}

static bool answer_poll(struct transfer *t, const struct blob_poll *poll)
{
	const struct replica_state replica =
		poll->replicated ? replicas_want(t, &poll->id)
				 : (struct replica_state){.state = want_copy(t, poll)};
	const struct blob_status status = {.state = replica.state,
					   .id = poll->id,
					   .degraded = t->scheduler_count > 0 &&
						       !schedulers_any_live(t),
					   .is_leaving = !poll->replicated && self_is_leaving(t)};

	if (status.state == BLOB_PENDING && t->now_us < poll->deadline_us)
		return false;
	if (poll->replicated &&
	    (status.state == BLOB_READY || blob_state_is_storage_failure(status.state)))
		redirects_end_search(t, poll->id.uid);
	if (poll->replicated && blob_state_is_storage_failure(status.state))
		caller_send_failure(&poll->caller, status.state, schedulers_name(t, replica.node),
				    t->outbox);
	else
		caller_send_status(&poll->caller, &status, t->outbox);
	return true;
}

void replicas_turn(struct transfer *t)
{
	for (uint32_t i = t->copy_count; i-- > 0;) {
		if (t->now_us < t->copies[i].round.deadline_us)
			continue;
		t->turn_again = true; /* the director has already asked in this turn */
		if (has_ended(&t->copies[i]))
			t->copies[i] = t->copies[--t->copy_count];
		else
			try_next_peer(t, &t->copies[i]);
	}
	for (uint32_t i = t->poll_count; i-- > 0;)
		if (answer_poll(t, &t->polls[i]))
			t->polls[i] = t->polls[--t->poll_count];
}

uint64_t replicas_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->copy_count; i++)
		due_us = min_u64(due_us, t->copies[i].round.deadline_us);
	for (uint32_t i = 0; i < t->poll_count; i++)
		due_us = min_u64(due_us, t->polls[i].deadline_us);
	return due_us;
}

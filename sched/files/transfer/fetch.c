/* Fetches a blob from the schedulers, or first from a worker. If one fails, the next continues at the same
 * offset. A scheduler that needs a relayed checkpoint for its own worker asks the holder last. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/files/transfer/checkpoint_relay.h"
#include "sched/files/transfer/part_list.h"

struct blob_fetch {
	struct blob_request next; /* the next read to send */
	struct peer_round round;
	struct blob_writer *writer;         /* NULL once the round has failed */
	uint64_t request_ids[FETCH_WINDOW]; /* unanswered, oldest first */
	uint32_t in_flight;
	bool accepted;  /* the peer has sent a chunk, so the window may open */
	bool may_exist; /* a scheduler has not said that it lacks the blob */
	bool is_old;    /* the jobs that waited for the round have seen its failure */
	uint64_t wanted_us;
	struct result_copy original; /* of a relayed checkpoint, while it is read from its holder */
	bool has_tried_original;     /* since the last chunk */

	/* If another worker was named to send it. */
	struct id worker;
	bool is_from_worker; /* still */
	bool has_worker_bytes;
	uint64_t first_chunk_due_us, end_due_us;
	uint64_t last_chunk_us;
};

/* A worker has to keep pace, so that a slow one is noticed long before the end is due. */
static void renew_deadline(const struct transfer *t, struct blob_fetch *f)
{
	f->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	if (!f->is_from_worker)
		return;
	const double progress = (double)f->writer->id.size / (double)f->next.id.size;
	const uint64_t earned_us =
		(uint64_t)((double)(f->end_due_us - f->first_chunk_due_us) * progress);

	f->round.deadline_us = min_u64(f->round.deadline_us, f->first_chunk_due_us + earned_us);
}

/* While no read is outstanding, the fetch waits for this node's disk, and not for the worker. */
static void excuse_own_delay(const struct transfer *t, struct blob_fetch *f)
{
	if (!f->is_from_worker || !f->accepted || f->in_flight > 0)
		return;
	f->first_chunk_due_us += t->now_us - f->last_chunk_us;
	f->end_due_us += t->now_us - f->last_chunk_us;
}

static bool reads_original(const struct blob_fetch *f)
{
	return !id_is_none(f->original.worker);
}

static void send_reads(struct transfer *t, struct blob_fetch *f)
{
	while (f->next.offset < f->next.id.size &&
	       f->in_flight < (f->accepted ? FETCH_WINDOW : 1) &&
	       f->writer->unwritten < FETCH_WINDOW) {
		excuse_own_delay(t, f);
		f->request_ids[f->in_flight++] = ++t->last_serial;
		if (reads_original(f))
			result_call_worker(&f->round.peer, &f->original, f->next.offset,
					   t->last_serial, t->outbox);
		else
			peer_round_send(&f->round, RPC_BLOB_READ, t->last_serial, &f->next,
					t->outbox);
		f->next.offset += chunk_len(&f->next.id, f->next.offset);
		renew_deadline(t, f);
	}
}

/* What a worker has answered says nothing about the schedulers' copies. */
static void give_up_worker(struct transfer *t, struct blob_fetch *f)
{
	t->worker_failures++;
	f->is_from_worker = f->may_exist = false;
	f->next.ticket = id_none;
	f->round = peer_round_begin(t, BLOB_MISSING);
}

/* Call when the round has failed. Returns true if it goes on with the checkpoint's holder. */
static bool turn_to_original(struct transfer *t, struct blob_fetch *f)
{
	struct result_copy original;

	if (f->has_tried_original || f->writer->state != BLOB_PENDING ||
	    !checkpoint_relay_find(t, f->next.job, &f->next.id, &original))
		return false;
	f->has_tried_original = f->may_exist = true;
	if (!t->config.locate(t->config.context, original.worker, &f->round.peer))
		return false;
	f->original = original;
	f->round.failed = false;
	renew_deadline(t, f);
	return true;
}

static void try_next_peer(struct transfer *t, struct blob_fetch *f)
{
	if (f->is_from_worker)
		give_up_worker(t, f);
	t->fetch_changes++;
	f->in_flight = 0;
	f->accepted = false;
	f->next.offset = f->writer->id.size;
	f->original = (struct result_copy){0};
	if (peer_round_next(t, &f->round) || turn_to_original(t, f)) {
		send_reads(t, f);
		return;
	}
	blob_writer_close(f->writer, t->outbox);
	f->writer = NULL;
	t->turn_again = true; /* another fetch may start */
}

static void store_chunk(struct transfer *t, struct blob_fetch *f, struct bytes data)
{
	blob_writer_reserve(f->writer, f->next.id.size, t->outbox);
	blob_writer_append(f->writer, data, t->outbox);
	if (f->writer->id.size < f->next.id.size)
		return;
	blob_writer_finish(f->writer, &f->next.id, t->outbox);
	/* A root is one chunk. Its parts follow at once, and share its barrier. */
	if (f->next.id.parts_size > 0 && f->writer->state == BLOB_PENDING)
		part_list_load(t, &f->next.id, data);
}

static struct blob_fetch *find_fetch(const struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = 0; i < t->fetch_count; i++)
		if (blob_id_equal(&t->fetches[i].next.id, id))
			return &t->fetches[i];
	return NULL;
}

bool blob_fetches_include(const struct transfer *t, const struct blob_id *id)
{
	return find_fetch(t, id) != NULL;
}

bool blob_fetches_have_room(const struct transfer *t)
{
	uint32_t active = 0;

	for (uint32_t i = 0; i < t->fetch_count; i++)
		active += t->fetches[i].writer != NULL;
	return active < FETCHES_ACTIVE_MAX && t->fetch_count < TASKS_MAX;
}

/* Whoever can forge a CRC could otherwise make a job refuse its input. */
static void open_writer(struct transfer *t, struct blob_fetch *f)
{
	const bool checks_hashes = f->next.is_strict || f->is_from_worker;

	f->writer = blob_writer_open(&t->table, ++t->last_serial, f->next.id.uid);
	blob_writer_expect(f->writer, &f->next.id,
			   checks_hashes ? BLOB_CHECK_HASHES : BLOB_CHECK_CRC);
	f->writer->defers_sync = true;
}

static struct blob_fetch *add_fetch(struct transfer *t, const struct blob_id *id, struct id job)
{
	GROW(t->fetches, t->fetch_capacity, t->fetch_count + 1, 2);
	struct blob_fetch *f = &t->fetches[t->fetch_count++];
	/* A copy that is here is a wrong pack, which the CRC would let in again. */
	const bool is_strict = blob_table_find(&t->table, id) != NULL;

	*f = (struct blob_fetch){.next = {.id = *id, .job = job, .is_strict = is_strict},
				 .round = peer_round_begin(t, BLOB_MISSING)};
	t->fetch_changes++;
	return f;
}

/* Returns NULL if the fetch has to wait. */
static struct blob_fetch *find_or_start(struct transfer *t, const struct blob_id *id, struct id job)
{
	struct blob_fetch *f = find_fetch(t, id);

	if (f || !blob_fetches_have_room(t))
		return f;
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	const enum blob_state built = element_root_build(t, job, id, &root);

	if (built == BLOB_PENDING)
		return NULL;
	f = add_fetch(t, id, job);
	open_writer(t, f);
	if (built == BLOB_READY) {
		f->next.offset = id->size;
		store_chunk(t, f, buffer_bytes(&root));
		t->turn_again = true;
	} else {
		try_next_peer(t, f);
	}
	return f;
}

void blob_fetches_start_from(struct transfer *t, const struct blob_id *id, struct id job,
			     const struct part_source *source)
{
	if (!blob_fetches_have_room(t))
		return;
	struct blob_fetch *f = add_fetch(t, id, job);

	f->wanted_us = t->now_us;
	f->is_from_worker = source->advice == PART_FROM_WORKER;
	f->worker = f->is_from_worker ? source->worker : id_none;
	open_writer(t, f);
	if (!f->is_from_worker || !t->config.locate(t->config.context, f->worker, &f->round.peer)) {
		try_next_peer(t, f);
		return;
	}
	f->next.ticket = source->ticket;
	f->first_chunk_due_us = t->now_us + min_u64(source->time_limit_us / 2, FIRST_CHUNK_US);
	f->end_due_us = t->now_us + source->time_limit_us;
	send_reads(t, f);
}

enum part_state blob_fetches_part_state(const struct transfer *t, const struct blob_id *id)
{
	if (blob_is_usable(blob_table_find(&t->table, id)))
		return PART_HELD;
	const struct blob_fetch *f = find_fetch(t, id);

	if (f)
		return id_is_none(f->worker) || f->is_from_worker ? PART_FETCHING : PART_REFETCHING;
	if (staging_find(t, id))
		return PART_HELD;
	return staging_state(t, id) == BLOB_MISSING ? PART_WANTED : PART_UNAVAILABLE;
}

static bool is_lost(const struct transfer *t, const struct blob_fetch *f)
{
	return f->round.failed && f->round.failure == BLOB_MISSING && !f->may_exist &&
	       schedulers_all_live(t);
}

static enum blob_state want(struct transfer *t, const struct blob_id *id, struct id job,
			    bool ignores_quota)
{
	struct blob *blob = blob_table_find(&t->table, id);

	if (blob) {
		blob->used_us = t->now_us;
		if (blob->is_suspect)
			return verify_start(t, id);
	}
	if (blob_is_usable(blob)) {
		if (t->now_us < blob->checked_until_us)
			return BLOB_READY;
		blob_reads_check(t, id);
		return BLOB_PENDING;
	}
	const enum blob_state staged = staging_state(t, id);

	if (staged != BLOB_MISSING) {
		staging_sync(t, id->uid);
		return staged;
	}
	if (id->size > t->table.quota && !ignores_quota)
		return BLOB_TOO_LARGE;
	struct blob_fetch *f = find_or_start(t, id, job);

	/* A later job may have come with a new upload, so only a new round can fail it. */
	if (f && f->is_old && !id_is_none(job) && is_lost(t, f)) {
		blob_fetches_forget_missing(t, id);
		f = find_or_start(t, id, job);
	}
	if (!f)
		return BLOB_PENDING;
	if (f->writer && ignores_quota)
		f->writer->ignores_quota = true;
	/* Name the first job of a turn: a standby may not know the latest assignment yet. */
	if (f->wanted_us != t->now_us)
		f->next.job = job;
	f->wanted_us = t->now_us;
	if (is_lost(t, f))
		t->lost_blob = *id;
	return f->round.failed ? f->round.failure : BLOB_PENDING;
}

enum blob_state blob_fetches_want_one(struct transfer *t, const struct blob_id *id, struct id job)
{
	return want(t, id, job, false);
}

/* A scheduler could not evict a pinned one again. */
enum blob_state blob_fetches_want_checkpoint(struct transfer *t, const struct blob_id *id,
					     struct id job)
{
	struct result_copy original;

	return want(t, id, job, !t->config.map || checkpoint_relay_find(t, job, id, &original));
}

void blob_fetches_forget_missing(struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = t->fetch_count; i-- > 0;) {
		const struct blob_fetch *f = &t->fetches[i];

		if (!f->writer && f->round.failure == BLOB_MISSING &&
		    blob_id_equal(&f->next.id, id))
			t->fetches[i] = t->fetches[--t->fetch_count];
	}
}

static void take_chunk(struct transfer *t, struct blob_fetch *f, struct bytes data)
{
	REMOVE_AT(f->request_ids, f->in_flight, 0);
	f->accepted = true;
	f->has_tried_original = false;
	f->last_chunk_us = t->now_us;
	f->has_worker_bytes = f->has_worker_bytes || f->is_from_worker;
	f->round.left = t->scheduler_count; /* progress earns every scheduler another try */
	store_chunk(t, f, data);
	renew_deadline(t, f);
}

static void handle_response(struct transfer *t, struct blob_fetch *f, const struct event *event)
{
	struct rpc_response response;
	uint32_t i = 0;

	while (i < f->in_flight &&
	       !result_call_matches(event, &f->round.peer, f->request_ids[i], &response))
		i++;
	/* The chunk may be queued behind those of other fetches. */
	if (i == f->in_flight && f->in_flight > 0 &&
	    id_equal(event->frame.peer.id, f->round.peer.id) &&
	    event->frame.body.len > FILE_MESSAGE_MAX && t->now_us < f->round.deadline_us)
		renew_deadline(t, f);
	if (i == f->in_flight || f->writer->state != BLOB_PENDING)
		return;
	const uint32_t len = chunk_len(&f->next.id, f->writer->id.size);
	struct bytes data = response.body;

	if (reads_original(f) && result_call_content(&response, &data) != COPY_PENDING)
		data = (struct bytes){0};
	if (i == 0 && response.code == EXIT_OK && data.len == len) {
		take_chunk(t, f, data);
		return;
	}
	if (response.code == EXIT_NO_DIRECTOR) /* it has the blob, but is busy */
		f->round.failure = BLOB_PENDING;
	if (response.code != blob_state_error(BLOB_MISSING).code)
		f->may_exist = true;
	try_next_peer(t, f);
}

void blob_fetches_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = 0; i < t->fetch_count; i++) {
		struct blob_fetch *f = &t->fetches[i];

		blob_writer_step(f->writer, event, t->outbox);
		peer_round_check_loss(&f->round, event);
		if (event->kind == EVENT_FRAME && f->writer)
			handle_response(t, f, event);
	}
}

/* Any of the bytes may be the wrong ones, so this starts over. */
static void replace_wrong_bytes(struct transfer *t, struct blob_fetch *f)
{
	outbox_log(t->outbox, LOG_LEVEL_WARN,
		   "a part from another worker does not match its hash; asking a scheduler: id=%s "
		   "file=%s",
		   id_text(f->worker).s, blob_id_path(&f->next.id).s);
	if (f->is_from_worker)
		give_up_worker(t, f);
	f->has_worker_bytes = false;
	blob_writer_close(f->writer, t->outbox);
	open_writer(t, f);
	try_next_peer(t, f);
}

static void fail_locally(struct transfer *t, struct blob_fetch *f)
{
	if (f->writer->state == BLOB_DAMAGED && f->has_worker_bytes) {
		replace_wrong_bytes(t, f);
		return;
	}
	if (f->is_from_worker) { /* it is not to blame */
		f->is_from_worker = false;
		f->worker = id_none;
	}
	if (f->writer->state == BLOB_DAMAGED && !reads_original(f)) {
		const struct blob_request report = {
			.id = f->next.id, .job = f->next.job, .was_damaged = true};

		outbox_log(
			t->outbox, LOG_LEVEL_WARN,
			"fetched upload does not match its hash; that scheduler checks its copy: "
			"id=%s file=%s",
			id_text(f->round.peer.id).s, blob_id_path(&f->next.id).s);
		peer_round_send(&f->round, RPC_BLOB_READ, ++t->last_serial, &report, t->outbox);
	}
	if (f->writer->state == BLOB_DISK_FAILED)
		t->disk_failed_until_us = t->now_us + DISK_FAILED_US;
	f->round.failure = f->writer->state;
	f->round.left = 0;
	try_next_peer(t, f);
}

/* Returns false once the fetch can be forgotten. */
static bool advance(struct transfer *t, struct blob_fetch *f)
{
	if (!f->writer) {
		f->is_old = true;
		return t->now_us < f->round.deadline_us;
	}
	if (f->is_from_worker &&
	    (blob_writer_awaits_sync(f->writer) || f->writer->state == BLOB_READY))
		t->worker_failures = 0;
	if (blob_writer_awaits_sync(f->writer)) {
		staging_add(t, f->writer);
		f->writer = NULL;
		return false;
	}
	if (f->writer->state == BLOB_READY ||
	    (f->writer->phase == WRITER_OPEN && t->now_us > f->wanted_us + ABANDON_US))
		return false;
	if (f->writer->state != BLOB_PENDING) {
		fail_locally(t, f);
	} else if (f->in_flight > 0 && t->now_us >= f->round.deadline_us) {
		f->round.failure = BLOB_UNREACHABLE;
		try_next_peer(t, f);
	} else {
		send_reads(t, f);
	}
	return true;
}

void blob_fetches_turn(struct transfer *t)
{
	for (uint32_t i = t->fetch_count; i-- > 0;) {
		if (advance(t, &t->fetches[i]))
			continue;
		blob_writer_close(t->fetches[i].writer, t->outbox);
		t->fetches[i] = t->fetches[--t->fetch_count];
		t->fetch_changes++;
		t->turn_again = true;
	}
}

uint64_t blob_fetches_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->fetch_count; i++)
		if (t->fetches[i].in_flight > 0 || t->fetches[i].round.failed)
			due_us = min_u64(due_us, t->fetches[i].round.deadline_us);
	return due_us;
}

void blob_fetches_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < t->fetch_count; i++)
		blob_writer_close(t->fetches[i].writer, NULL);
	free(t->fetches);
}

/* Builds the bundle of a job's inputs (sched/shared/proto/files/job_inputs.h) in the worker's cache. It reads the
 * list by pages, and the archives through one window, so many small ones cost few round trips. An
 * archive that is in this worker's spool is read there. If a scheduler fails, the next continues. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/exec/spool_path.h"

#define BUNDLE_WINDOW 8u
/* Bundles in progress. Their windows fill half of a link's queue. Others wait. */
#define BUNDLES_MAX 2u

struct bundle_chunk {
	struct input_entry entry;
	uint64_t offset;
	uint64_t token; /* of its read or request; 0 if it has none */
	bool is_local;
	struct buffer data; /* empty until it has arrived */
};

struct input_bundle {
	crypto_generichash_state list_hash, archive_hash;
	struct input_bundle *next;
	struct blob_id id;
	struct id job;
	struct blob_writer *writer; /* NULL between two tries */
	struct peer_round round;
	uint64_t wanted_us;
	uint32_t damaged_tries;
	bool permanent, lacks_room;
	char error[128]; /* of the last failure; reported while the round has failed */

	struct buffer page; /* encoded entries */
	struct input_cursor next_page;
	uint64_t page_token;
	size_t page_offset;                        /* the entry of the next chunk */
	uint64_t archive_offset;                   /* and its place in that archive */
	uint64_t planned;                          /* bytes of the bundle, up to that chunk */
	struct bundle_chunk chunks[BUNDLE_WINDOW]; /* a ring */
	uint32_t first, count;
};

static struct bundle_chunk *chunk_at(struct input_bundle *b, uint32_t i)
{
	return &b->chunks[(b->first + i) % BUNDLE_WINDOW];
}

static void discard_content(struct input_bundle *b, struct outbox *outbox)
{
	blob_writer_close(b->writer, outbox);
	b->writer = NULL;
	for (uint32_t i = 0; i < BUNDLE_WINDOW; i++)
		buffer_fini(&b->chunks[i].data);
	buffer_clear(&b->page);
	b->next_page = (struct input_cursor){0};
	b->page_token = b->archive_offset = b->planned = b->page_offset = b->count = 0;
}

/* A scheduler that is also a worker asks itself first. */
static void begin_round(struct transfer *t, struct input_bundle *b)
{
	b->round = peer_round_begin(t, BLOB_UNREACHABLE);
	b->round.peer.id = t->config.self;
	b->permanent = false;
	b->lacks_room = false;
	if ((!t->config.map || b->damaged_tries > 0) && !peer_round_next(t, &b->round) &&
	    t->config.map)
		b->round.failed = false;
	if (b->round.failed)
		snprintf(b->error, sizeof(b->error), "no scheduler can be reached");
}

/* The requests that are unanswered go to the next scheduler. */
static void try_next_peer(struct transfer *t, struct input_bundle *b, struct bytes error)
{
	(void)bytes_to_string(error, b->error, sizeof(b->error));
	b->page_token = 0;
	for (uint32_t i = 0; i < b->count; i++)
		if (!chunk_at(b, i)->is_local)
			chunk_at(b, i)->token = 0;
	(void)peer_round_next(t, &b->round);
}

static void fail_bundle(struct transfer *t, struct input_bundle *b, const char *error,
			bool permanent)
{
	discard_content(b, t->outbox);
	b->round.left = 0;
	b->round.failure = BLOB_UNREACHABLE;
	b->permanent = permanent;
	try_next_peer(t, b, bytes_str(error));
}

/* The next try avoids the spool, and begins with another scheduler. */
static void fail_damaged(struct transfer *t, struct input_bundle *b, const char *error)
{
	outbox_log(t->outbox, LOG_LEVEL_WARN, "input rejected: job=%s from=%s why=\"%s\"",
		   id_text(b->job).s, id_text(b->round.peer.id).s, error);
	b->damaged_tries++;
	fail_bundle(t, b, error, b->damaged_tries > t->scheduler_count + 2);
}

/* --- Reading --- */

static void send_request(struct transfer *t, struct input_bundle *b, enum rpc_method method,
			 const struct input_request *args)
{
	outbox_request(t->outbox, &b->round.peer, PURPOSE_BULK, ++t->last_serial, method,
		       OUTBOX_ENCODE(t->outbox, input_request_encode, args));
	b->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
}

static void send_read(struct transfer *t, struct input_bundle *b, const struct input_entry *entry,
		      uint64_t offset, bool was_damaged)
{
	uint8_t encoded[INPUT_ENTRY_SIZE];
	const struct input_request args = {.job = b->job,
					   .entry = {encoded, sizeof(encoded)},
					   .offset = offset,
					   .was_damaged = was_damaged};

	input_entry_encode(entry, encoded);
	send_request(t, b, RPC_INPUT_READ, &args);
}

static void request_chunk(struct transfer *t, struct input_bundle *b, struct bundle_chunk *chunk)
{
	if (chunk->is_local)
		outbox_read(t->outbox, spool_path(chunk->entry.attempt, RESULTS_FILE).s,
			    chunk->offset, chunk_len(&chunk->entry.archive, chunk->offset),
			    ++t->last_serial);
	else
		send_read(t, b, &chunk->entry, chunk->offset, false);
	chunk->token = t->last_serial;
}

static void plan_chunk(const struct transfer *t, struct input_bundle *b)
{
	struct bundle_chunk *chunk = chunk_at(b, b->count++);

	*chunk = (struct bundle_chunk){.offset = b->archive_offset};
	buffer_init(&chunk->data, INPUT_ENTRY_SIZE + FILE_CHUNK_MAX);
	must_ok(input_entry_decode(b->page.data + b->page_offset,
				   &chunk->entry)); /* validated by input_page_decode() */
	const uint32_t len = chunk_len(&chunk->entry.archive, chunk->offset);

	chunk->is_local = b->damaged_tries == 0 && id_equal(chunk->entry.worker, t->config.self);
	b->planned += len + (chunk->offset == 0 ? INPUT_ENTRY_SIZE : 0);
	b->archive_offset += len;
	if (b->archive_offset == chunk->entry.archive.size) {
		b->archive_offset = 0;
		b->page_offset += INPUT_ENTRY_SIZE;
	}
}

static void send_requests(struct transfer *t, struct input_bundle *b)
{
	while (b->count < BUNDLE_WINDOW && b->writer->unwritten < BUNDLE_WINDOW &&
	       b->page_offset < b->page.len)
		plan_chunk(t, b);
	for (uint32_t i = 0; i < b->count; i++)
		if (chunk_at(b, i)->token == 0 && chunk_at(b, i)->data.len == 0)
			request_chunk(t, b, chunk_at(b, i));
	if (b->page_offset == b->page.len && b->planned < b->id.size && b->page_token == 0) {
		send_request(t, b, RPC_INPUT_LIST,
			     &(struct input_request){.job = b->job, .cursor = b->next_page});
		b->page_token = t->last_serial;
	}
}

/* --- Writing --- */

/* Returns false if the chunk ends an archive that does not match its entry. */
static bool write_chunk(struct input_bundle *b, const struct bundle_chunk *chunk,
			struct outbox *outbox)
{
	const size_t skipped = chunk->offset == 0 ? INPUT_ENTRY_SIZE : 0;
	const size_t len = chunk->data.len - skipped;
	uint8_t hash[BLOB_HASH_SIZE];

	if (chunk->offset == 0) {
		crypto_generichash_update(&b->list_hash, chunk->data.data, skipped);
		crypto_generichash_init(&b->archive_hash, NULL, 0, BLOB_HASH_SIZE);
	}
	crypto_generichash_update(&b->archive_hash, chunk->data.data + skipped, len);
	blob_writer_append(b->writer, buffer_bytes(&chunk->data), outbox);
	if (chunk->offset + len < chunk->entry.archive.size)
		return true;
	crypto_generichash_final(&b->archive_hash, hash, sizeof(hash));
	return memcmp(hash, chunk->entry.archive.hash, sizeof(hash)) == 0;
}

static void finish_bundle(struct transfer *t, struct input_bundle *b)
{
	uint8_t hash[BLOB_HASH_SIZE];

	crypto_generichash_final(&b->list_hash, hash, sizeof(hash));
	if (b->writer->id.size != b->id.size || memcmp(hash, b->id.hash, sizeof(hash)) != 0) {
		fail_damaged(t, b, "the list of its inputs does not match its hash");
		return;
	}
	blob_writer_finish(b->writer, NULL, t->outbox);
	b->writer->id = b->id; /* the file is renamed only after it has been synced */
}

static void write_chunks(struct transfer *t, struct input_bundle *b)
{
	char error[sizeof(b->error)];

	while (b->count > 0 && chunk_at(b, 0)->data.len > 0) {
		struct bundle_chunk *chunk = chunk_at(b, 0);

		if (!write_chunk(b, chunk, t->outbox)) {
			snprintf(error, sizeof(error), "the result files of job %.8s are damaged",
				 id_text(chunk->entry.attempt.job).s);
			if (!chunk->is_local) /* report it; the response is ignored */
				send_read(t, b, &chunk->entry, chunk->entry.archive.size - 1, true);
			fail_damaged(t, b, error);
			return;
		}
		buffer_fini(&chunk->data);
		b->first++;
		b->count--;
		if (b->writer->id.size >= b->id.size)
			finish_bundle(t, b);
	}
}

/* --- Events --- */

/* Returns false if `data` is incomplete. */
static bool take_chunk(struct bundle_chunk *chunk, struct bytes data)
{
	uint8_t entry[INPUT_ENTRY_SIZE];

	chunk->token = 0;
	if (data.len != chunk_len(&chunk->entry.archive, chunk->offset))
		return false;
	input_entry_encode(&chunk->entry, entry);
	if (chunk->offset == 0)
		buffer_must_append(&chunk->data, bytes_of(entry, sizeof(entry)));
	buffer_must_append(&chunk->data, data);
	return true;
}

static bool take_page(struct input_bundle *b, struct bytes body)
{
	struct input_page page;

	if (input_page_decode(body, &page) != OK || page.entries.len == 0)
		return false;
	buffer_clear(&b->page);
	buffer_must_append(&b->page, page.entries);
	b->page_offset = b->page_token = 0;
	b->next_page = page.next;
	return true;
}

/* `chunk` is NULL for a page. */
static void handle_response(struct transfer *t, struct input_bundle *b, struct bundle_chunk *chunk,
			    const struct rpc_response *response)
{
	if (response->code != EXIT_OK) {
		if (response->code == EXIT_NO_DIRECTOR)
			b->round.failure = BLOB_PENDING; /* it is only busy */
		b->permanent = response->kind == RPC_ERROR_NOT_FOUND;
		try_next_peer(t, b, response->error);
	} else if (chunk ? take_chunk(chunk, response->body) : take_page(b, response->body)) {
		b->round.left = t->scheduler_count; /* progress earns every scheduler another try */
		b->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	} else {
		try_next_peer(t, b, BYTES("the records of its inputs are incomplete"));
	}
}

static void handle_event(struct transfer *t, struct input_bundle *b, const struct event *event)
{
	struct rpc_response response;

	if (result_call_matches(event, &b->round.peer, b->page_token, &response))
		handle_response(t, b, NULL, &response);
	for (uint32_t i = 0; i < b->count; i++) {
		struct bundle_chunk *chunk = chunk_at(b, i);

		if (!chunk->is_local &&
		    result_call_matches(event, &b->round.peer, chunk->token, &response))
			handle_response(t, b, chunk, &response);
		else if (chunk->is_local && chunk->token != 0 && event->kind == EVENT_READ &&
			 event->read.token == chunk->token)
			chunk->is_local = take_chunk(chunk, event->read.body);
	}
}

void input_bundles_step(struct transfer *t, const struct event *event)
{
	for (struct input_bundle *b = t->input_bundles; b; b = b->next) {
		blob_writer_step(b->writer, event, t->outbox);
		peer_round_check_loss(&b->round, event);
		handle_event(t, b, event);
	}
}

static bool awaits_peer(const struct input_bundle *b)
{
	for (uint32_t i = 0; i < b->count; i++) {
		const struct bundle_chunk *chunk = &b->chunks[(b->first + i) % BUNDLE_WINDOW];

		if (chunk->token != 0 && !chunk->is_local)
			return true;
	}
	return b->page_token != 0;
}

static void advance(struct transfer *t, struct input_bundle *b)
{
	if (b->round.failed && t->now_us >= b->round.deadline_us)
		begin_round(t, b);
	else if (awaits_peer(b) && t->now_us >= b->round.deadline_us)
		try_next_peer(t, b, BYTES("no scheduler answers"));
	if (b->round.failed)
		return;
	if (!b->writer) {
		crypto_generichash_init(&b->list_hash, NULL, 0, BLOB_HASH_SIZE);
		b->writer = blob_writer_open(&t->table, ++t->last_serial, b->id.uid);
		blob_writer_reserve(b->writer, b->id.size, t->outbox);
	}
	if (b->writer->state == BLOB_PENDING)
		write_chunks(t, b);
	if (!b->writer)
		return;
	b->lacks_room = blob_state_is_storage_failure(b->writer->state);
	if (b->writer->state == BLOB_DISK_FAILED)
		fail_bundle(t, b, "the worker's disk is full, over quota or failing", false);
	else if (b->writer->state != BLOB_PENDING)
		fail_bundle(t, b, "files_max on the worker is used up", false);
	else if (b->writer->phase == WRITER_OPEN)
		send_requests(t, b);
}

static void remove_bundle(struct input_bundle **link, struct outbox *outbox)
{
	struct input_bundle *b = *link;

	*link = b->next;
	discard_content(b, outbox);
	buffer_fini(&b->page);
	free(b);
}

void input_bundles_turn(struct transfer *t)
{
	for (struct input_bundle **link = &t->input_bundles; *link;) {
		struct input_bundle *b = *link;

		if (blob_table_find(&t->table, &b->id) || t->now_us > b->wanted_us + ABANDON_US) {
			remove_bundle(link, t->outbox);
			t->turn_again = true;
		} else {
			advance(t, b);
			link = &b->next;
		}
	}
}

uint64_t input_bundles_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (const struct input_bundle *b = t->input_bundles; b; b = b->next)
		due_us = min_u64(due_us, b->round.failed || awaits_peer(b)
						 ? b->round.deadline_us
						 : b->wanted_us + ABANDON_US + 1);
	return due_us;
}

void input_bundles_fini(struct transfer *t)
{
	while (t->input_bundles)
		remove_bundle(&t->input_bundles, NULL);
}

/* NULL if too many are in progress. */
static struct input_bundle *find_or_start(struct transfer *t, const struct blob_id *id)
{
	struct input_bundle *b;
	uint32_t active = 0;

	for (b = t->input_bundles; b; b = b->next) {
		if (blob_id_equal(&b->id, id))
			return b;
		active += !b->round.failed;
	}
	if (active >= BUNDLES_MAX)
		return NULL;
	b = aligned_alloc(alignof(struct input_bundle), sizeof(*b));
	must(b);
	*b = (struct input_bundle){.next = t->input_bundles, .id = *id};
	buffer_init(&b->page, FRAME_MAX);
	t->input_bundles = b;
	begin_round(t, b);
	return b;
}

struct bundle_status transfer_want_bundle(struct transfer *t, struct id job,
					  const struct blob_id *bundle, uint64_t now_us,
					  struct outbox *outbox)
{
	const struct blob *stored = blob_table_find(&t->table, bundle);

	begin_call(t, now_us, outbox);
	/* A bundle's name is not the hash of its content, so it is built again instead of verified. */
	if (stored && stored->is_suspect) {
		if (stored->checked_until_us != 0) /* not merely left by an earlier agent */
			outbox_log(outbox, LOG_LEVEL_WARN,
				   "stored inputs are damaged, and are deleted: file=%s",
				   blob_id_path(bundle).s);
		blob_table_remove(&t->table, bundle, outbox);
	}
	if (blob_table_find(&t->table, bundle))
		return (struct bundle_status){.ready = blob_fetches_want(t, bundle, job) ==
						       BLOB_READY};
	if (bundle->size > t->table.quota)
		return (struct bundle_status){
			.permanent = true,
			.lacks_room = true,
			.error = "its inputs are larger than the worker's files_max setting"};
	struct input_bundle *b = find_or_start(t, bundle);

	if (!b)
		return (struct bundle_status){0};
	/* Name the first job of a turn: a standby may not know the latest assignment yet. */
	if (b->wanted_us != now_us)
		b->job = job;
	b->wanted_us = now_us;
	if (!b->round.failed || b->round.failure == BLOB_PENDING)
		return (struct bundle_status){0};
	return (struct bundle_status){
		.permanent = b->permanent, .lacks_room = b->lacks_room, .error = b->error};
}

/* Reads stored blobs, for other nodes and to check that their files still exist. */
#include <sodium.h>

#include "core/base/grow.h"
#include "sched/files/transfer/part_list.h"

struct blob_read {
	uint64_t token;
	struct blob_id id;
	uint32_t len;
	bool is_check, is_staged;
	struct caller caller; /* unless it is a check */
};

static void start_read(struct transfer *t, struct blob_read read, uint64_t offset)
{
	const struct blob_writer *staged =
		blob_table_find(&t->table, &read.id) ? NULL : staging_find(t, &read.id);
	const struct blob_text path = staged ? blob_writer_path(staged) : blob_id_path(&read.id);

	read.is_staged = staged != NULL;
	read.token = ++t->last_serial;
	read.len = chunk_len(&read.id, offset);
	GROW(t->reads, t->read_capacity, t->read_count + 1, 8);
	t->reads[t->read_count++] = read;
	outbox_read(t->outbox, path.s, offset, read.len, read.token);
}

/* A worker takes a place with its first chunk, and keeps it until its last. One that has begun is
 * never turned away, because it would have to start over. */
static bool admit_reader(struct transfer *t, struct id worker, const struct blob_request *args)
{
	const bool is_last = args->id.size - args->offset <= FILE_CHUNK_MAX;
	uint32_t place = READERS_MAX;

	for (uint32_t i = 0; i < READERS_MAX; i++) {
		if (id_equal(t->readers[i].worker, worker)) {
			place = i;
			break;
		}
		if (t->readers[i].until_us <= t->now_us)
			place = i;
	}
	if (place == READERS_MAX)
		return is_last || args->offset > 0;
	t->readers[place].worker = worker;
	t->readers[place].until_us = is_last ? 0 : t->now_us + ABANDON_US;
	return true;
}

/* BLOB_READY if `root` lists `id`, BLOB_INVALID if it does not, or why that is unknown. */
static enum blob_state parts_contain(struct transfer *t, const struct blob_id *root,
				     const struct blob_id *id)
{
	const struct part_list *list = part_list_find(t, root);

	if (!list)
		return blob_table_find(&t->table, root) ? verify_start(t, root) : BLOB_MISSING;
	const struct blob_id found = part_list_member(
		list, blob_parts_find(&list->parts, bytes_of(id->hash, sizeof(id->hash))));

	return blob_id_equal(&found, id) ? BLOB_READY : BLOB_INVALID;
}

/* As for parts_contain(). */
static enum blob_state worker_may_read(struct transfer *t, const struct caller *caller,
				       const struct blob_request *args)
{
	struct blob_id stored_upload;
	struct job_files files;

	if (caller->purpose == PURPOSE_LOCAL)
		return BLOB_INVALID;
	if (!references_of_assignment(t->config.map, caller->peer.id, args->job, &files,
				      &stored_upload))
		return BLOB_INVALID;
	if (blob_id_equal(&files.upload, &args->id) || blob_id_equal(&files.input, &args->id) ||
	    blob_id_equal(&files.checkpoint.blob, &args->id))
		return BLOB_READY;
	if (files.upload.parts_size == 0)
		return BLOB_INVALID;
	return parts_contain(t, &stored_upload, &args->id);
}

/* A root is one chunk. */
static void serve_unstored(struct transfer *t, const struct caller *caller,
			   const struct blob_request *args)
{
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	const enum blob_state state = args->offset == 0
					      ? element_root_build(t, args->job, &args->id, &root)
					      : BLOB_MISSING;

	if (state == BLOB_READY)
		caller_respond(caller, (struct rpc_response){.body = buffer_bytes(&root)},
			       t->outbox);
	else
		caller_respond(caller, blob_state_error(state), t->outbox);
}

void blob_reads_serve(struct transfer *t, const struct event *frame,
		      const struct blob_request *args)
{
	const struct caller caller = caller_of(frame);
	const bool is_worker = !schedulers_sent(t, frame);
	const uint32_t reads_max = args->offset == 0 ? READS_MAX / 4 : READS_MAX;
	const enum blob_state allowed = is_worker ? worker_may_read(t, &caller, args) : BLOB_READY;
	struct blob *blob = blob_table_find(&t->table, &args->id);

	if (blob && allowed == BLOB_READY && args->was_damaged)
		blob->is_suspect = true;
	if (allowed == BLOB_INVALID)
		caller_refuse(&caller, EXIT_DENIED, "no job on that node needs the file",
			      t->outbox);
	else if (allowed != BLOB_READY)
		caller_respond(&caller, blob_state_error(allowed), t->outbox);
	else if (!blob && !staging_find(t, &args->id))
		serve_unstored(t, &caller, args);
	else if (blob && blob->is_suspect)
		caller_respond(&caller, blob_state_error(verify_start(t, &args->id)), t->outbox);
	else if (blob && blob->is_wrong && (is_worker || args->is_strict))
		caller_respond(&caller, blob_state_error(BLOB_MISSING), t->outbox);
	else if (t->read_count >= reads_max ||
		 (is_worker && !admit_reader(t, caller.peer.id, args)))
		caller_refuse(&caller, EXIT_NO_DIRECTOR, "too many nodes are reading files",
			      t->outbox);
	else
		blob_reads_start(t, &caller, args);
}

/* The reader checks all hashes, so even a suspect blob may go out. */
void blob_reads_serve_ticket(struct transfer *t, const struct caller *caller,
			     const struct blob_request *args)
{
	const struct id ticket = part_ticket(t->config.ticket_key, caller->peer.id, &args->id);

	if (!t->config.shares_parts || caller->purpose != PURPOSE_BULK ||
	    sodium_memcmp(ticket.b, args->ticket.b, sizeof(ticket.b)) != 0)
		caller_refuse(caller, EXIT_DENIED, "a worker serves files only for a ticket",
			      t->outbox);
	else if (!blob_is_usable(blob_table_find(&t->table, &args->id)) &&
		 !staging_find(t, &args->id))
		caller_respond(caller, blob_state_error(BLOB_MISSING), t->outbox);
	else if (t->read_count >= READS_MAX / 2) /* the rest is for its own jobs' checks */
		caller_refuse(caller, EXIT_NO_DIRECTOR, "too many nodes are reading files",
			      t->outbox);
	else
		blob_reads_start(t, caller, args);
}

void blob_reads_start(struct transfer *t, const struct caller *caller,
		      const struct blob_request *args)
{
	if (t->read_count < READS_MAX)
		start_read(t, (struct blob_read){.id = args->id, .caller = *caller}, args->offset);
	else
		caller_respond(caller, blob_state_error(BLOB_PENDING), t->outbox);
}

void blob_reads_check(struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = 0; i < t->read_count; i++)
		if (t->reads[i].is_check && blob_id_equal(&t->reads[i].id, id))
			return;
	if (t->read_count < READS_MAX)
		start_read(t, (struct blob_read){.id = *id, .is_check = true}, id->size - 1);
}

static void finish_read(struct transfer *t, const struct blob_read *read, const struct event *event)
{
	const enum err err = event->read.err;
	const bool complete = err == OK && event->read.body.len == read->len;
	struct blob *blob = read->is_staged ? NULL : blob_table_find(&t->table, &read->id);

	/* Other errors, such as a lack of descriptors, are no reason to delete a copy. */
	if (blob && !complete && (err == OK || err == ERR_NOT_FOUND)) {
		outbox_log(t->outbox, LOG_LEVEL_WARN,
			   "stored upload is missing or truncated: file=%s",
			   blob_id_path(&read->id).s);
		scan_drop_copy(t, &read->id);
	} else if (blob && err == ERR_CORRUPT) {
		verify_suspect(t, &read->id);
	} else if (blob && read->is_check) {
		blob->checked_until_us = t->now_us + BLOB_CHECK_US;
	}
	if (read->is_check)
		return;
	if (complete)
		caller_respond(&read->caller, (struct rpc_response){.body = event->read.body},
			       t->outbox);
	else if (blob_table_find(&t->table, &read->id))
		caller_respond(&read->caller, blob_state_error(BLOB_DISK_FAILED), t->outbox);
	else
		caller_respond(&read->caller, blob_state_error(BLOB_MISSING), t->outbox);
}

void blob_reads_complete(struct transfer *t, const struct event *event)
{
	for (uint32_t i = 0; i < t->read_count; i++) {
		if (t->reads[i].token != event->read.token)
			continue;
		finish_read(t, &t->reads[i], event);
		t->reads[i] = t->reads[--t->read_count];
		return;
	}
}

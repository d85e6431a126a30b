/* Serves result archives on a scheduler: to clients whose worker is gone, and to the workers of
 * dependents. A chunk comes from this node's copy, else from another scheduler's, else from the
 * archive's worker. Workers therefore never connect to each other.
 *
 * The same goes for the output of a worker that is not live, if it has a copy.
 *
 * Readers of results check what they get. After one reports damage, the schedulers hash their copies again and
 * the read waits for that, because the worker's archive may be the damaged one. A client cannot
 * check a copy without a footer, so it gets only one that a scheduler has hashed for this download. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/files/transfer/checkpoint_relay.h"
#include "sched/shared/proto/exec/output_archive.h"
#include "sched/shared/proto/files/tar_scanner.h"
#include "sched/shared/proto/messages/output_protocol.h"

/* Chunks in progress. Further requests are refused as retryable. */
#define RESULT_READS_MAX 64u
/* How long a read waits for copies to be hashed, before it takes any source. */
#define VERIFY_WAIT_US   (PEER_TIMEOUT_US / 2)
#define LARGE_COPY_BYTES (64u << 20)

#define OUTPUT_GONE_TEXT "its worker is not running, and no running scheduler has an intact copy"

/* With SOURCE_NONE, the read waits until `round.deadline_us` or until this node's copy is hashed. */
enum read_source { SOURCE_NONE, SOURCE_DISK, SOURCE_SCHEDULER, SOURCE_WORKER };

struct result_read {
	struct caller caller;
	struct result_copy copy;
	uint64_t offset;
	bool is_download;      /* answer as RPC_OUTPUT does */
	block_coder *compress; /* if the download takes that */
	bool was_damaged;      /* and the other schedulers have yet to be told */
	bool awaits_own;       /* copy */
	bool is_peer_busy;     /* in this round; it may be hashing its copy */
	uint64_t started_us;
	enum read_source source;
	struct peer_round round;
	uint64_t token;
	struct output_archive_read output; /* if the copy is of output */
};

static bool is_of_output(const struct result_read *read)
{
	return attempt_is_output(read->copy.attempt);
}

static void end_read(struct transfer *t, struct result_read *read)
{
	output_reply_fini(&read->output.reply);
	*read = t->result_reads[--t->result_read_count];
}

/* A worker that has neither left nor been removed may return with the original. */
static bool may_have_original_output(const struct transfer *t, const struct result_read *read)
{
	return is_of_output(read) &&
	       state_find(t->config.map, state_key_worker(read->copy.worker), &(struct bytes){0});
}

static void fail_read(struct transfer *t, struct result_read *read, enum copy_state state)
{
	char error[RPC_ERROR_MAX];

	if (read->copy.state == COPY_LOST || read->copy.state == COPY_DAMAGED)
		state = read->copy.state;
	else if (result_copy_is_pinned(&read->copy) &&
		 !(is_of_output(read) && state == COPY_DAMAGED))
		state = COPY_UNREACHABLE; /* the schedulers may only be busy */
	const bool is_final = state != COPY_UNREACHABLE && !may_have_original_output(t, read);

	snprintf(error, sizeof(error), "job %.8s: %s", id_text(read->copy.attempt.job).s,
		 is_of_output(read) ? OUTPUT_GONE_TEXT : copy_state_reason(state));
	caller_respond(
		&read->caller,
		(struct rpc_response){.code = is_final ? EXIT_ERROR : EXIT_UNAVAILABLE,
				      .kind = is_final ? RPC_ERROR_NOT_FOUND : RPC_ERROR_OTHER,
				      .error = bytes_str(error)},
		t->outbox);
	end_read(t, read);
}

/* By its size, which damage cannot change. A few copies with a footer pass for one without. */
static bool is_unchecked(const struct result_read *read)
{
	return read->is_download && copy_state_is_stored(read->copy.state) &&
	       read->copy.blob.size % TAR_BLOCK_SIZE == RESULTS_HEADER_SIZE;
}

/* Hashing a large copy outlasts a request, so the client's next one has to accept its result. */
static bool was_just_verified(const struct transfer *t, const struct blob *blob)
{
	const uint64_t age_max_us = blob->id.size < LARGE_COPY_BYTES ? 0 : PEER_TIMEOUT_US;

	return blob->verified_us > 0 && blob->verified_us + age_max_us > t->now_us;
}

static bool may_wait(const struct transfer *t, const struct result_read *read)
{
	return t->now_us < read->started_us + VERIFY_WAIT_US;
}

static void try_next_source(struct transfer *t, struct result_read *read)
{
	read->token = ++t->last_serial;
	if (read->source == SOURCE_WORKER) {
		fail_read(t, read, COPY_UNREACHABLE);
	} else if (peer_round_next(t, &read->round)) {
		read->source = SOURCE_SCHEDULER;
		peer_round_send(&read->round, RPC_BLOB_READ, read->token,
				&(struct blob_request){.id = read->copy.blob,
						       .offset = read->offset,
						       .was_damaged = read->was_damaged},
				t->outbox);
	} else if (read->is_peer_busy && may_wait(t, read)) {
		read->source = SOURCE_NONE;
		read->was_damaged = false;
		read->round.deadline_us = t->now_us + RETRY_US;
	} else if (is_of_output(read)) {
		fail_read(t, read, read->is_peer_busy ? COPY_UNREACHABLE : COPY_LOST);
	} else if (!is_unchecked(read) &&
		   t->config.locate(t->config.context, read->copy.worker, &read->round.peer)) {
		read->source = SOURCE_WORKER;
		read->round.failed = false;
		read->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
		result_call_worker(&read->round.peer, &read->copy, read->offset, read->token,
				   t->outbox);
	} else {
		fail_read(t, read, COPY_UNREACHABLE);
	}
}

static void choose_source(struct transfer *t, struct result_read *read)
{
	struct blob *blob = blob_table_find(&t->table, &read->copy.blob);

	read->source = SOURCE_NONE;
	read->is_peer_busy = false;
	read->round = peer_round_begin(t, BLOB_MISSING);
	if (read->copy.state == COPY_NO_QUOTA || read->copy.state == COPY_DISK_FAILED)
		read->round.left = 0;
	const bool is_hashing =
		blob && blob->is_suspect && verify_start(t, &blob->id) == BLOB_PENDING;

	read->awaits_own = is_hashing && may_wait(t, read);
	if (read->awaits_own) {
		read->round.deadline_us = t->now_us + RETRY_US;
	} else if (is_hashing && is_unchecked(read)) {
		fail_read(t, read, COPY_UNREACHABLE);
	} else if (!blob || blob->is_suspect) {
		try_next_source(t, read);
	} else {
		blob->used_us = t->now_us;
		read->source = SOURCE_DISK;
		read->token = ++t->last_serial;
		outbox_read(t->outbox, blob_id_path(&blob->id).s, read->offset,
			    chunk_len(&blob->id, read->offset), read->token);
	}
}

static void respond(const struct result_read *read, struct bytes data, struct outbox *outbox)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER frame = BUFFER_INIT(OUTPUT_CHUNK_MAX);

	if (read->is_download) {
		const struct output_chunk chunk =
			output_chunk_of_results(data, read->offset, read->compress, &frame);

		must_ok(output_chunk_encode(&chunk, &body));
		data = buffer_bytes(&body);
	}
	caller_respond(&read->caller, (struct rpc_response){.body = data}, outbox);
}

static void start_read(struct transfer *t, struct result_read wanted)
{
	struct blob *blob = blob_table_find(&t->table, &wanted.copy.blob);

	if (wanted.offset >= wanted.copy.blob.size) { /* as after a damaged header */
		respond(&wanted, (struct bytes){0}, t->outbox);
		return;
	}
	if (t->result_read_count == RESULT_READS_MAX) {
		caller_refuse(&wanted.caller, EXIT_NO_DIRECTOR, "too many nodes are reading files",
			      t->outbox);
		return;
	}
	GROW(t->result_reads, t->result_read_capacity, t->result_read_count + 1, 8);
	struct result_read *read = &t->result_reads[t->result_read_count++];

	*read = wanted;
	read->started_us = t->now_us;
	if (is_unchecked(read) && read->offset == 0 && !(blob && was_just_verified(t, blob)))
		read->was_damaged = true;
	if (blob && read->was_damaged)
		blob->is_suspect = true;
	choose_source(t, read);
}

/* One response may take chunks from the index and from both streams. */
static void take_output_chunk(struct transfer *t, struct result_read *read, struct bytes data)
{
	if (output_archive_read_add(&read->output, read->offset, data) != OK) {
		fail_read(t, read, COPY_DAMAGED);
		return;
	}
	if (output_archive_read_next(&read->output, &read->offset)) {
		choose_source(t, read);
		return;
	}
	const struct output_chunk chunk = output_reply_finish(&read->output.reply);

	respond(read, OUTBOX_ENCODE(t->outbox, output_chunk_encode, &chunk), t->outbox);
	end_read(t, read);
}

static void send_chunk(struct transfer *t, struct result_read *read, struct bytes data)
{
	if (is_of_output(read)) {
		take_output_chunk(t, read, data);
		return;
	}
	respond(read, data, t->outbox);
	end_read(t, read);
}

static void handle_event(struct transfer *t, struct result_read *read, const struct event *event)
{
	const uint32_t len = chunk_len(&read->copy.blob, read->offset);
	enum copy_state failure = COPY_PENDING;
	struct rpc_response response;
	struct bytes data = {0};

	if (read->source == SOURCE_NONE)
		return;
	if (read->source == SOURCE_DISK) {
		if (event->kind != EVENT_READ || event->read.token != read->token)
			return;
		if (event->read.err == OK)
			data = event->read.body;
		if (event->read.err == ERR_CORRUPT)
			verify_suspect(t, &read->copy.blob);
		else if (data.len < len)
			blob_reads_check(t, &read->copy.blob);
	} else if (!result_call_matches(event, &read->round.peer, read->token, &response)) {
		peer_round_check_loss(&read->round, event);
		return;
	} else if (read->source == SOURCE_WORKER) {
		failure = result_call_content(&response, &data);
	} else if (response.code == EXIT_OK) {
		data = response.body;
	} else if (response.code == EXIT_NO_DIRECTOR) {
		read->is_peer_busy = true;
	}
	if (data.len >= len)
		send_chunk(t, read, bytes_of(data.data, len));
	else if (read->source == SOURCE_WORKER)
		fail_read(t, read, failure == COPY_PENDING ? COPY_DAMAGED : failure);
	else
		try_next_source(t, read);
}

void result_reads_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = t->result_read_count; i-- > 0;)
		handle_event(t, &t->result_reads[i], event);
}

static bool is_own_copy_hashed(const struct transfer *t, const struct result_read *read)
{
	const struct blob *blob = blob_table_find(&t->table, &read->copy.blob);

	return read->awaits_own && (!blob || !blob->is_suspect);
}

void result_reads_turn(struct transfer *t)
{
	for (uint32_t i = t->result_read_count; i-- > 0;) {
		struct result_read *read = &t->result_reads[i];
		const bool is_due = t->now_us >= read->round.deadline_us;

		if (read->source == SOURCE_NONE && (is_due || is_own_copy_hashed(t, read)))
			choose_source(t, read);
		else if (read->source > SOURCE_DISK && is_due)
			try_next_source(t, read);
	}
}

uint64_t result_reads_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->result_read_count; i++)
		if (t->result_reads[i].source != SOURCE_DISK)
			due_us = min_u64(due_us, t->result_reads[i].round.deadline_us);
	return due_us;
}

void result_reads_fini(struct transfer *t)
{
	while (t->result_read_count > 0)
		end_read(t, &t->result_reads[0]);
	free(t->result_reads);
}

/* --- Requests --- */

/* The request names the worker, so readers need not know of the copy. */
static bool take_output_read(struct transfer *t, const struct event *event, struct id worker,
			     const struct output_request *args, struct outbox *outbox)
{
	struct result_read read = {.caller = caller_of(event)};

	if (t->config.locate(t->config.context, worker, &(struct peer){0}) ||
	    !result_copy_find(t->config.map, attempt_output(args->attempt), &read.copy) ||
	    !id_equal(read.copy.worker, worker) || read.copy.blob.size == 0)
		return false;
	begin_call(t, event->now_us, outbox);
	read.output = output_archive_read_begin(args, read.copy.blob.size);
	start_read(t, read);
	return true;
}

bool transfer_take_download(struct transfer *t, const struct event *event,
			    const struct rpc_request *request, struct outbox *outbox)
{
	struct result_read read = {.caller = caller_of(event), .is_download = true};
	struct output_request args;

	if (request->method != RPC_OUTPUT || !t->config.map ||
	    output_request_decode(request->arguments, &args) != OK)
		return false;
	if (!args.results)
		return take_output_read(t, event, request->node, &args, outbox);
	if (!id_equal(request->node, t->config.self) || attempt_is_output(args.attempt) ||
	    args.use != RESULTS_FETCH || !result_copy_find(t->config.map, args.attempt, &read.copy))
		return false;
	if (output_request_wants_compression(&args, read.caller.purpose == PURPOSE_LOCAL))
		read.compress = t->config.compress;
	/* This node's own worker has to see the download, unless it has released the archive. */
	if (read.copy.blob.size == 0 ||
	    (id_equal(read.copy.worker, t->config.self) && !copy_state_is_stored(read.copy.state)))
		return false;
	begin_call(t, event->now_us, outbox);
	read.offset = args.offset[STREAM_OUT];
	read.was_damaged = args.was_damaged;
	start_read(t, read);
	return true;
}

bool checkpoint_relay_take_read(struct transfer *t, const struct caller *caller,
				const struct blob_request *args)
{
	struct result_read read = {.caller = *caller, .offset = args->offset};
	struct job_files files;

	if (caller->purpose == PURPOSE_LOCAL || blob_table_find(&t->table, &args->id) ||
	    !checkpoint_relay_find(t, args->job, &args->id, &read.copy))
		return false;
	if (!references_of_assignment(t->config.map, caller->peer.id, args->job, &files,
				      &(struct blob_id){0}))
		return false;
	start_read(t, read);
	return true;
}

static void send_page(const struct transfer *t, const struct caller *caller, struct bytes text,
		      struct input_cursor from)
{
	struct input_list list = input_list_open(t->config.map, text, from);
	struct input_group group;
	AUTO_BUFFER entries = BUFFER_INIT(FRAME_MAX);

	while (entries.len / INPUT_ENTRY_SIZE < INPUT_PAGE_ENTRIES &&
	       input_list_next(&list, &group))
		for (uint32_t i = 0; i < group.count; i++) {
			uint8_t entry[INPUT_ENTRY_SIZE];

			input_entry_encode(&group.entries[i], entry);
			buffer_must_append(&entries, bytes_of(entry, sizeof(entry)));
		}
	const struct input_page page = {buffer_bytes(&entries), list.cursor};
	const struct bytes body = OUTBOX_ENCODE(t->outbox, input_page_encode, &page);

	caller_respond(caller, (struct rpc_response){.body = body}, t->outbox);
}

void result_reads_serve_input(struct transfer *t, const struct event *event,
			      const struct rpc_request *request)
{
	struct result_read read = {.caller = caller_of(event)};
	struct input_request args;
	struct input_entry entry;
	struct job_files files;

	if (input_request_decode(request->arguments, &args) != OK) {
		caller_refuse(&read.caller, EXIT_USAGE, "cannot decode the file request",
			      t->outbox);
		return;
	}
	const bool is_assigned = t->config.map && read.caller.purpose != PURPOSE_LOCAL &&
				 references_of_assignment(t->config.map, read.caller.peer.id,
							  args.job, &files, &(struct blob_id){0});

	read.offset = args.offset;
	read.was_damaged = args.was_damaged;
	if (is_assigned && request->method == RPC_INPUT_LIST)
		send_page(t, &read.caller, files.inputs.text, args.cursor);
	else if (is_assigned && args.entry.len == INPUT_ENTRY_SIZE &&
		 input_entry_decode(args.entry.data, &entry) == OK &&
		 input_list_covers(files.inputs.text, &entry) &&
		 !attempt_is_output(entry.attempt) &&
		 result_copy_find(t->config.map, entry.attempt, &read.copy))
		start_read(t, read);
	else
		caller_refuse(&read.caller, EXIT_DENIED, "no job on that node needs the file",
			      t->outbox);
}

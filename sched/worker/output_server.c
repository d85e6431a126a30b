/* Serves RPC_OUTPUT requests from the spool files. */
#include "sched/worker/output_server.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "core/proto/rpc.h"
#include "sched/proto/messages/keeper_protocol.h"
#include "sched/worker/lost_output.h"
#include "sched/worker/needed_results.h"
#include "sched/worker/reader_holds.h"

#define POLL_US          UINT64_C(50000)   /* without keeper notifications */
#define NOTIFIED_POLL_US UINT64_C(1000000) /* safety net with notifications */
/* With many readers, the safety net slows down to one poll in this time for all together. */
#define POLL_SPACING_US UINT64_C(10000)
/* Wakeups without new data before falling back to polling. The notification may have been for
 * another reader, or the keeper may be unable to write the index. */
#define EMPTY_WAKEUPS_MAX 3u

static const char *const file_names[READ_COUNT] = {"out.index", "out", "err", "out.index"};

void output_server_init(struct output_server *server, uint64_t *last_token)
{
	*server = (struct output_server){0};
	server->last_token = last_token;
	request_table_init(&server->readers, OUTPUT_READERS_MAX);
	for (uint32_t i = 0; i < READER_STATE_COUNT; i++)
		TAILQ_INIT(&server->queues[i]);
}

static void leave_state(struct output_server *server, struct output_reader *reader)
{
	TAILQ_REMOVE(&server->queues[reader->state], reader, queue);
	if (reader->state == READER_READING)
		server->reading_count--;
	if (reader->state == READER_WAITING)
		request_table_set_deadline(&server->readers, reader->slot, UINT64_MAX);
}

static void set_state(struct output_server *server, struct output_reader *reader,
		      enum output_reader_state state)
{
	leave_state(server, reader);
	reader->state = state;
	TAILQ_INSERT_TAIL(&server->queues[state], reader, queue);
	if (state == READER_READING)
		server->reading_count++;
}

static void free_reader(struct output_server *server, struct output_reader *reader)
{
	leave_state(server, reader);
	request_table_remove(&server->readers, reader->slot);
	for (uint32_t i = 0; i < READ_COUNT; i++)
		buffer_fini(&reader->buffers[i]);
	free(reader);
}

void output_server_fini(struct output_server *server)
{
	for (uint32_t i = 0; i < server->readers.slot_count; i++) {
		struct output_reader *reader = request_table_at(&server->readers, i);

		if (reader != NULL)
			free_reader(server, reader);
	}
	request_table_fini(&server->readers);
}

/* --- Responses --- */

static void reject_request(const struct event *event, uint8_t code, const char *error,
			   struct outbox *outbox)
{
	outbox_respond(outbox, &event->frame.peer, event->frame.purpose, event->frame.request_id,
		       (struct rpc_response){.code = code, .error = bytes_str(error)});
}

/* A reader fails only because its output is gone. */
static void fail_reader(struct output_server *server, struct output_reader *reader,
			const char *error, struct outbox *outbox)
{
	const struct rpc_response response = {
		.code = EXIT_ERROR, .kind = RPC_ERROR_NOT_FOUND, .error = bytes_str(error)};

	outbox_respond(outbox, &reader->peer, reader->purpose, reader->request_id, response);
	free_reader(server, reader);
}

static void send_chunk(struct output_server *server, struct output_reader *reader,
		       const struct output_chunk *chunk, struct outbox *outbox)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	must_ok(rpc_response_begin(&body));
	must_ok(output_chunk_encode(chunk, &body));
	must_ok(rpc_response_end(&body));
	outbox_frame(outbox, &reader->peer, reader->purpose, FRAME_RESPONSE, reader->request_id,
		     outbox_adopt(outbox, &body));
	free_reader(server, reader);
}

/* --- Requests --- */

void output_server_handle_request(struct output_server *server, const struct event *event,
				  struct outbox *outbox)
{
	struct output_request request;
	struct rpc_request rpc;

	if (rpc_request_decode(event->frame.body, &rpc) != OK ||
	    output_request_decode(rpc.arguments, &request) != OK) {
		reject_request(event, EXIT_USAGE, "cannot decode the output request", outbox);
		return;
	}
	if (server->readers.count == OUTPUT_READERS_MAX) {
		char error[96];

		snprintf(error, sizeof(error), "the worker is at its limit of %u output requests",
			 OUTPUT_READERS_MAX);
		reject_request(event, EXIT_NO_DIRECTOR, error, outbox);
		return;
	}
	uint64_t wait_us = min_u64(request.wait_ms, LONG_POLL_MAX_MS) * 1000;
	struct output_reader *reader = must_malloc(sizeof(*reader));

	*reader = (struct output_reader){
		.state = READER_DUE,
		.peer = event->frame.peer,
		.purpose = event->frame.purpose,
		.request_id = event->frame.request_id,
		.request = request,
		.offset = {request.offset[STREAM_OUT], request.offset[STREAM_ERR]},
		.deadline_us = event->now_us + wait_us};
	reader->slot =
		request_table_add(&server->readers, reader, request.attempt.job, reader->peer.link);
	TAILQ_INSERT_TAIL(&server->queues[READER_DUE], reader, queue);
}

static struct attempt attempt_of(const struct output_request *request)
{
	struct attempt attempt = request->attempt;

	attempt.step &= ~ATTEMPT_CHECKPOINT;
	return attempt;
}

static const char *file_name(const struct output_request *request, uint32_t part)
{
	if (!request->results)
		return file_names[part];
	return request->attempt.step & ATTEMPT_CHECKPOINT ? CHECKPOINT_FILE : RESULTS_FILE;
}

/* Record the attempt's state in the reader, and return whether the attempt is known here. */
static bool find_output(struct spool *spool, struct output_reader *reader)
{
	const struct attempt attempt = attempt_of(&reader->request);
	const struct spool_entry *entry = spool_find(spool, attempt);
	const struct retained_output *retained =
		entry == NULL ? spool_find_retained(spool, attempt) : NULL;

	reader->final_entry = (struct output_index_entry){0};
	reader->ended = entry == NULL || entry->state >= SPOOL_CLOSING;
	reader->empty = entry != NULL && !reader->request.results &&
			((entry->state == SPOOL_STARTING && reader->empty_wakeups == 0) ||
			 (entry->clean && entry->out_size + entry->err_size == 0));
	reader->running = entry != NULL && spool_entry_is_running(entry);
	if (retained != NULL)
		reader->final_entry = (struct output_index_entry){
			retained->ended_wall_us, {retained->size[0], retained->size[1]}};
	else if (entry != NULL && reader->ended)
		reader->final_entry = (struct output_index_entry){
			entry->ended_wall_us, {entry->out_size, entry->err_size}};
	return retained != NULL || (entry != NULL && entry->state != SPOOL_REFUSED);
}

/* An attempt never starts if its image cannot be resolved. The resolver's message is its output. */
static bool find_failed_resolver(struct spool *spool, struct output_reader *reader)
{
	struct attempt resolver = reader->request.attempt;

	resolver.step |= ATTEMPT_RESOLVES_IMAGE;
	const struct spool_entry *entry = spool_find(spool, resolver);
	const struct retained_output *retained = spool_find_retained(spool, resolver);

	if (entry != NULL
		    ? entry->state >= SPOOL_CLOSING && entry->out_size == 0 && entry->err_size > 0
		    : retained != NULL && retained->size[STREAM_OUT] == 0 &&
			      retained->size[STREAM_ERR] > 0)
		reader->request.attempt = resolver;
	return find_output(spool, reader);
}

static void start_read(struct output_server *server, struct output_reader *reader, uint32_t part,
		       uint64_t offset, uint32_t len, struct outbox *outbox)
{
	buffer_clear(&reader->buffers[part]);
	reader->buffers[part].limit = len;
	if (len == 0 || reader->empty)
		return;
	reader->tokens[part] = ++*server->last_token;
	outbox_read(outbox,
		    spool_path(attempt_of(&reader->request), file_name(&reader->request, part)).s,
		    offset, len, reader->tokens[part]);
}

static void start_reads(struct output_server *server, struct output_reader *reader,
			struct outbox *outbox)
{
	must(reader->state != READER_READING);
	set_state(server, reader, READER_READING);
	reader->file_missing = false;
	reader->notified = false;
	if (reader->request.results) {
		start_read(server, reader, READ_OUT, reader->offset[STREAM_OUT], OUTPUT_CHUNK_MAX,
			   outbox);
		return;
	}
	start_read(server, reader, READ_INDEX, reader->request.index_offset,
		   reader->request.index_offset > 0 ? OUTPUT_INDEX_CHUNK_MAX : 0, outbox);
	start_read(server, reader, READ_OUT, reader->offset[STREAM_OUT],
		   reader->request.len[STREAM_OUT], outbox);
	start_read(server, reader, READ_ERR, reader->offset[STREAM_ERR],
		   reader->request.len[STREAM_ERR], outbox);
	start_read(server, reader, READ_HEADER, 0, OUTPUT_INDEX_HEADER_SIZE, outbox);
}

/* --- Building a chunk --- */

/* Trim data that extends into the stream's gap. If the read started inside the gap, move the offset
 * past it and return true: the caller must read again. */
static bool skip_gap(struct output_reader *reader, uint32_t stream,
		     const struct output_index_header *header)
{
	const struct output_gap *gap = &header->gaps[stream];
	struct buffer *data = &reader->buffers[READ_OUT + stream];

	if (reader->offset[stream] >= gap->to || reader->request.len[stream] == 0)
		return false;
	if (reader->offset[stream] >= gap->from) {
		reader->offset[stream] = gap->to;
		return true;
	}
	if (reader->offset[stream] + data->len > gap->from)
		data->len = (size_t)(gap->from - reader->offset[stream]);
	return false;
}

/* A file can be shorter than its recorded size, after truncation (`> /dev/stdout`) or a power
 * failure. Skip the missing range like a gap. */
static void skip_missing_tail(struct output_reader *reader, uint32_t stream)
{
	if (reader->ended && !reader->file_missing && reader->request.len[stream] > 0 &&
	    reader->buffers[READ_OUT + stream].len == 0 &&
	    reader->offset[stream] < reader->final_entry.size[stream])
		reader->offset[stream] = reader->final_entry.size[stream];
}

/* A job that wrote only just before exiting has no index. Date all its output at the exit. */
static void append_final_entry(struct buffer *index, const struct output_index_entry *final_entry)
{
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE];

	output_index_entry_encode(final_entry, entry);
	must_ok(buffer_append(index, bytes_of(entry, sizeof(entry))));
}

/* Hold back data beyond the last index entry until a later response: its order is not known yet. */
static void trim_to_index(struct output_reader *reader)
{
	struct buffer *index = &reader->buffers[READ_INDEX];

	index->len -= index->len % OUTPUT_INDEX_ENTRY_SIZE;
	if (reader->ended && index->len == 0 &&
	    reader->request.index_offset == OUTPUT_INDEX_HEADER_SIZE)
		append_final_entry(index, &reader->final_entry);
	if (index->len == 0 || (reader->ended && index->len < OUTPUT_INDEX_CHUNK_MAX))
		return;
	struct output_index_entry last =
		output_index_entry_decode(index->data + index->len - OUTPUT_INDEX_ENTRY_SIZE);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		struct buffer *data = &reader->buffers[READ_OUT + i];
		uint64_t indexed_len =
			last.size[i] > reader->offset[i] ? last.size[i] - reader->offset[i] : 0;

		if (data->len > indexed_len)
			data->len = (size_t)indexed_len;
	}
}

static void wake_reader(struct output_server *server, struct output_reader *reader)
{
	set_state(server, reader, READER_DUE);
	reader->empty_wakeups++;
}

static uint64_t notified_poll_us(const struct output_server *server,
				 const struct output_reader *reader)
{
	const uint64_t spaced_us = server->readers.count * POLL_SPACING_US;

	/* The keeper ignores FOLLOW for an attempt that it does not have yet. */
	return reader->running && spaced_us > NOTIFIED_POLL_US ? spaced_us : NOTIFIED_POLL_US;
}

static void wait_for_output(struct output_server *server, struct output_reader *reader,
			    uint64_t now_us, struct outbox *outbox)
{
	bool subscribe = server->keeper_notifies && reader->empty_wakeups < EMPTY_WAKEUPS_MAX;
	struct keeper_message message = {.type = KEEPER_FOLLOW, .attempt = reader->request.attempt};
	const uint64_t poll_us = now_us + (subscribe ? notified_poll_us(server, reader) : POLL_US);

	set_state(server, reader, READER_WAITING);
	reader->empty_wakeups = subscribe ? reader->empty_wakeups : 0;
	request_table_set_deadline(&server->readers, reader->slot,
				   min_u64(poll_us, reader->deadline_us));
	if (!subscribe)
		return;
	message.follow.out_size =
		reader->request.len[STREAM_OUT] > 0 ? reader->offset[STREAM_OUT] : UINT64_MAX;
	message.follow.err_size =
		reader->request.len[STREAM_ERR] > 0 ? reader->offset[STREAM_ERR] : UINT64_MAX;
	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, &message));
}

/* Whether the read reached the recorded `size` or, if that is unknown (0), the end of the file. */
static bool is_at_eof(const struct output_reader *reader, uint32_t stream, uint64_t size)
{
	const struct buffer *data = &reader->buffers[READ_OUT + stream];

	if (reader->request.len[stream] == 0)
		return true;
	return size > 0 ? reader->offset[stream] + data->len >= size : data->len < data->limit;
}

/* The client's earlier requests must not renew a hold that has been shortened. */
static void drop_longer_holds(struct output_server *server, const struct output_reader *reader,
			      uint32_t duration_s)
{
	for (struct output_reader *other =
		     request_table_find(&server->readers, reader->request.attempt.job);
	     other != NULL; other = request_table_next(&server->readers, other->slot))
		if (other != reader && other->request.hold.reader == reader->request.hold.reader &&
		    other->request.hold.duration_s > duration_s &&
		    attempt_equal(other->request.attempt, reader->request.attempt))
			other->request.hold.reader = 0;
}

/* `chunk` is NULL if the reader waits. */
static void renew_hold(struct output_server *server, struct output_reader *reader,
		       const struct output_chunk *chunk, uint64_t now_us, struct outbox *outbox)
{
	const struct output_hold hold =
		reader_holds_renew(server->spool, &reader->request, chunk, now_us);

	if (hold.reader == 0)
		return;
	/* A client shortens its hold with a request for no data. */
	if (reader->request.len[STREAM_OUT] + reader->request.len[STREAM_ERR] == 0 ||
	    hold.duration_s < reader->request.hold.duration_s)
		drop_longer_holds(server, reader, hold.duration_s);
	if (!server->keeper_takes_holds || (reader->has_told_keeper && !reader->ended))
		return;
	reader_holds_tell_keeper(server->spool, reader->request.attempt, &hold, outbox);
	reader->has_told_keeper = true;
}

/* All reads are complete: respond, read again past a gap, or wait for more output. */
static void finish_reads(struct output_server *server, struct output_reader *reader,
			 uint64_t now_us, struct outbox *outbox)
{
	struct output_chunk chunk = {.eof = reader->ended};
	struct output_index_header header = {0};
	const uint64_t *size = reader->final_entry.size;
	bool progressed = false;

	if (output_index_header_decode(buffer_bytes(&reader->buffers[READ_HEADER]), &header) != OK)
		header = (struct output_index_header){0}; /* no index, so no gaps */
	bool out_in_gap = skip_gap(reader, STREAM_OUT, &header),
	     err_in_gap = skip_gap(reader, STREAM_ERR, &header);
	if (out_in_gap || err_in_gap) {
		set_state(server, reader, READER_DUE);
		return;
	}
	skip_missing_tail(reader, STREAM_OUT);
	skip_missing_tail(reader, STREAM_ERR);
	trim_to_index(reader);
	chunk.index = buffer_bytes(&reader->buffers[READ_INDEX]);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		chunk.offset[i] = reader->offset[i];
		chunk.body[i] = buffer_bytes(&reader->buffers[READ_OUT + i]);
		chunk.total[i] = max_u64(size[i], chunk.offset[i] + chunk.body[i].len);
		progressed = progressed || chunk.body[i].len > 0 ||
			     chunk.offset[i] != reader->request.offset[i];
		chunk.eof = chunk.eof && is_at_eof(reader, i, size[i]);
	}
	if (reader->ended && reader->file_missing && !progressed && !chunk.eof) {
		fail_reader(server, reader, "job output was removed from the worker's disk",
			    outbox);
		return;
	}
	const bool responds = progressed || reader->ended || now_us >= reader->deadline_us;

	renew_hold(server, reader, responds ? &chunk : NULL, now_us, outbox);
	if (responds)
		send_chunk(server, reader, &chunk, outbox);
	else if (reader->notified)
		wake_reader(server, reader);
	else
		wait_for_output(server, reader, now_us, outbox);
}

static void complete_read(struct output_server *server, struct output_reader *reader, uint32_t part,
			  const struct event *event, struct outbox *outbox)
{
	enum err err = event->read.err;
	bool pending = false;

	reader->tokens[part] = 0;
	if (err == OK)
		err = buffer_append(&reader->buffers[part], event->read.body);
	/* A missing file is normal for an empty stream. */
	if (err != OK && (part == READ_OUT || part == READ_ERR))
		reader->file_missing =
			reader->file_missing || reader->final_entry.size[part - READ_OUT] > 0;
	for (uint32_t i = 0; i < READ_COUNT; i++)
		pending = pending || reader->tokens[i] != 0;
	if (!pending)
		finish_reads(server, reader, event->now_us, outbox);
}

static void send_results(struct output_server *server, struct output_reader *reader,
			 const struct event *event, struct outbox *outbox)
{
	const struct bytes data = event->read.body;
	const uint64_t offset = reader->offset[STREAM_OUT];
	const struct attempt attempt = reader->request.attempt;

	if (reader->request.was_damaged)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "a client reports that result files are damaged: file=%s",
			   spool_path(attempt, RESULTS_FILE).s);
	if (data.len > 0)
		needed_handle_read(server->spool, &reader->request, data.len, outbox);
	const bool compresses = output_request_wants_compression(&reader->request,
								 reader->purpose == PURPOSE_LOCAL);
	AUTO_BUFFER frame = BUFFER_INIT(OUTPUT_CHUNK_MAX);
	const struct output_chunk chunk =
		output_chunk_of_results(data, offset, compresses ? server->compress : NULL, &frame);

	send_chunk(server, reader, &chunk, outbox);
}

bool output_server_handle_read(struct output_server *server, const struct event *event,
			       struct outbox *outbox)
{
	struct output_reader *reader;

	TAILQ_FOREACH (reader, &server->queues[READER_READING], queue)
		for (uint32_t part = 0; part < READ_COUNT; part++)
			if (reader->tokens[part] == event->read.token) {
				if (reader->request.results)
					send_results(server, reader, event, outbox);
				else
					complete_read(server, reader, part, event, outbox);
				return true;
			}
	return server->spool != NULL && lost_output_handle_read(server->spool, event);
}

static uint64_t *find_congested(struct output_server *server, uint64_t link)
{
	for (uint32_t i = 0; i < CONGESTED_LINKS_MAX; i++)
		if (server->congested_links[i] == link)
			return &server->congested_links[i];
	return NULL;
}

void output_server_set_congested(struct output_server *server, uint64_t link, bool congested)
{
	uint64_t *slot = find_congested(server, link);

	must(link != 0);
	if (slot == NULL && congested)
		slot = find_congested(server, 0);
	if (slot != NULL)
		*slot = congested ? link : 0;
	while (!congested && !TAILQ_EMPTY(&server->queues[READER_PAUSED]))
		set_state(server, TAILQ_FIRST(&server->queues[READER_PAUSED]), READER_DUE);
}

void output_server_link_down(struct output_server *server, const struct peer *peer)
{
	struct output_reader *reader;

	while ((reader = request_table_find_link(&server->readers, peer->link)) != NULL)
		free_reader(server, reader);
}

void output_server_notify(struct output_server *server, struct attempt attempt)
{
	for (struct output_reader *reader = request_table_find(&server->readers, attempt.job);
	     reader != NULL; reader = request_table_next(&server->readers, reader->slot)) {
		if (!attempt_equal(reader->request.attempt, attempt))
			continue;
		reader->notified = true;
		if (reader->state == READER_WAITING)
			wake_reader(server, reader);
	}
}

static void serve_reader(struct output_server *server, struct output_reader *reader,
			 uint64_t now_us, struct spool *spool, struct outbox *outbox)
{
	if (!find_output(spool, reader) && !find_failed_resolver(spool, reader)) {
		if (reader->request.hold.duration_s == 0) /* it can date from an earlier attempt */
			renew_hold(server, reader, NULL, now_us, outbox);
		fail_reader(
			server, reader,
			reader->request.results
				? "it does not have them; they may have been fetched or deleted, "
				  "or have expired"
				: "this worker has no output for that attempt; it may have expired",
			outbox);
		return;
	}
	start_reads(server, reader, outbox);
	if (reader->empty) /* no read was needed */
		finish_reads(server, reader, now_us, outbox);
}

void output_server_turn(struct output_server *server, uint64_t now_us, struct spool *spool,
			struct outbox *outbox)
{
	struct output_reader *reader, *next;

	server->spool = spool;
	while ((reader = request_table_find_due(&server->readers, now_us)) != NULL)
		set_state(server, reader, READER_DUE);
	for (reader = TAILQ_FIRST(&server->queues[READER_DUE]);
	     reader != NULL && server->reading_count < OUTPUT_READS_MAX; reader = next) {
		next = TAILQ_NEXT(reader, queue);
		if (reader->peer.link != 0 && find_congested(server, reader->peer.link) != NULL)
			set_state(server, reader, READER_PAUSED);
		else
			serve_reader(server, reader, now_us, spool, outbox);
	}
	reader_holds_turn(spool, now_us, outbox);
	lost_output_turn(spool, now_us, server->last_token, outbox);
}

uint64_t output_server_deadline_us(const struct output_server *server)
{
	const uint64_t holds_us =
		server->spool ? output_holds_deadline_us(&server->spool->evictable.holds)
			      : UINT64_MAX;

	return min_u64(holds_us, request_table_deadline_us(&server->readers));
}

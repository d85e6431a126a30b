/* Serves RPC_OUTPUT requests from the spool files. */
#include "sched/worker/output_server.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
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

#define ERROR_REMOVED     "job output was removed from the worker's disk"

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
	output_reply_fini(&reader->reply);
	buffer_fini(&reader->export.chunk);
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

	*reader = (struct output_reader){.state = READER_DUE,
					 .peer = event->frame.peer,
					 .purpose = event->frame.purpose,
					 .request_id = event->frame.request_id,
					 .reply = output_reply_begin(&request),
					 .deadline_us = event->now_us + wait_us};
	reader->slot =
		request_table_add(&server->readers, reader, request.attempt.job, reader->peer.link);
	TAILQ_INSERT_TAIL(&server->queues[READER_DUE], reader, queue);
}

/* Record the attempt's state in the reader, and return whether the attempt is known here. */
static bool find_output(struct spool *spool, struct output_reader *reader)
{
	const struct attempt attempt = attempt_itself(reader->reply.request.attempt);
	const struct spool_entry *entry = spool_find(spool, attempt);
	const struct retained_output *retained =
		entry == NULL ? spool_find_retained(spool, attempt) : NULL;

	reader->reply.final_entry = (struct output_index_entry){0};
	reader->reply.ended = entry == NULL || entry->state >= SPOOL_CLOSING;
	reader->empty = entry != NULL && !reader->reply.request.results &&
			((entry->state == SPOOL_STARTING && reader->empty_wakeups == 0) ||
			 (entry->clean && entry->out_size + entry->err_size == 0));
	reader->running = entry != NULL && spool_entry_is_running(entry);
	if (retained != NULL)
		reader->reply.final_entry = (struct output_index_entry){
			retained->ended_wall_us, {retained->size[0], retained->size[1]}};
	else if (entry != NULL && reader->reply.ended)
		reader->reply.final_entry = (struct output_index_entry){
			entry->ended_wall_us, {entry->out_size, entry->err_size}};
	if (entry != NULL && entry->state == SPOOL_REFUSED) {
		/* That refusal is routine, so a follower gets an empty output instead of an error. */
		reader->empty = entry->code == REFUSAL_NOT_HERE && !reader->reply.request.results;
		return reader->empty;
	}
	return retained != NULL || entry != NULL;
}

/* An attempt never starts if its image cannot be resolved. The resolver's message is its output. */
static bool find_failed_resolver(struct spool *spool, struct output_reader *reader)
{
	struct attempt resolver = reader->reply.request.attempt;

	resolver.step |= ATTEMPT_RESOLVES_IMAGE;
	const struct spool_entry *entry = spool_find(spool, resolver);
	const struct retained_output *retained = spool_find_retained(spool, resolver);

	if (entry != NULL
		    ? entry->state >= SPOOL_CLOSING && entry->out_size == 0 && entry->err_size > 0
		    : retained != NULL && retained->size[STREAM_OUT] == 0 &&
			      retained->size[STREAM_ERR] > 0)
		reader->reply.request.attempt = resolver;
	return find_output(spool, reader);
}

static void start_read(struct output_server *server, struct output_reader *reader, uint32_t slot,
		       const char *file, uint64_t offset, size_t len, struct outbox *outbox)
{
	if (len == 0 || reader->empty)
		return;
	reader->tokens[slot] = ++*server->last_token;
	outbox_read(outbox, spool_path(attempt_itself(reader->reply.request.attempt), file).s,
		    offset, (uint32_t)len, reader->tokens[slot]);
}

static void continue_export(struct output_server *server, struct output_reader *reader,
			    struct outbox *outbox)
{
	reader->tokens[PART_OUT] = ++*server->last_token;
	output_export_read(&reader->export, reader->tokens[PART_OUT], outbox);
}

static void start_archive_read(struct output_server *server, struct output_reader *reader,
			       struct outbox *outbox)
{
	const struct attempt attempt = reader->reply.request.attempt;
	const uint64_t offset = reader->reply.request.offset[STREAM_OUT];

	if (attempt_is_output(attempt)) {
		reader->export = output_export_begin(attempt_itself(attempt), offset,
						     &reader->reply.final_entry);
		continue_export(server, reader, outbox);
		return;
	}
	start_read(server, reader, PART_OUT,
		   attempt.step & ATTEMPT_CHECKPOINT ? CHECKPOINT_FILE : RESULTS_FILE, offset,
		   OUTPUT_CHUNK_MAX, outbox);
}

static void start_reads(struct output_server *server, struct output_reader *reader,
			struct outbox *outbox)
{
	must(reader->state != READER_READING);
	set_state(server, reader, READER_READING);
	reader->reply.file_missing = false;
	reader->notified = false;
	if (reader->reply.request.results) {
		start_archive_read(server, reader, outbox);
		return;
	}
	for (enum output_part part = 0; part < OUTPUT_PART_COUNT; part++) {
		const uint64_t offset = output_reply_prepare(&reader->reply, part);

		start_read(server, reader, part, output_part_file(part), offset,
			   reader->reply.parts[part].limit, outbox);
	}
	reader->header = (struct output_index_header){0};
	start_read(server, reader, READ_HEADER, output_part_file(PART_INDEX), 0,
		   OUTPUT_INDEX_HEADER_SIZE, outbox);
}

/* --- Waiting and responding --- */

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
	struct keeper_message message = {.type = KEEPER_FOLLOW,
					 .attempt = reader->reply.request.attempt};
	const uint64_t poll_us = now_us + (subscribe ? notified_poll_us(server, reader) : POLL_US);

	set_state(server, reader, READER_WAITING);
	reader->empty_wakeups = subscribe ? reader->empty_wakeups : 0;
	request_table_set_deadline(&server->readers, reader->slot,
				   min_u64(poll_us, reader->deadline_us));
	if (!subscribe)
		return;
	message.follow.out_size = reader->reply.request.len[STREAM_OUT] > 0
					  ? reader->reply.offset[STREAM_OUT]
					  : UINT64_MAX;
	message.follow.err_size = reader->reply.request.len[STREAM_ERR] > 0
					  ? reader->reply.offset[STREAM_ERR]
					  : UINT64_MAX;
	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, &message));
}

/* The client's earlier requests must not renew a hold that has been shortened. */
static void drop_longer_holds(struct output_server *server, const struct output_reader *reader,
			      uint32_t duration_s)
{
	for (struct output_reader *other =
		     request_table_find(&server->readers, reader->reply.request.attempt.job);
	     other != NULL; other = request_table_next(&server->readers, other->slot))
		if (other != reader &&
		    other->reply.request.hold.reader == reader->reply.request.hold.reader &&
		    other->reply.request.hold.duration_s > duration_s &&
		    attempt_equal(other->reply.request.attempt, reader->reply.request.attempt))
			other->reply.request.hold.reader = 0;
}

/* `chunk` is NULL if the reader waits. */
static void renew_hold(struct output_server *server, struct output_reader *reader,
		       const struct output_chunk *chunk, uint64_t now_us, struct outbox *outbox)
{
	const struct output_hold hold =
		reader_holds_renew(server->spool, &reader->reply.request, chunk, now_us);

	if (hold.reader == 0)
		return;
	/* A client shortens its hold with a request for no data. */
	if (reader->reply.request.len[STREAM_OUT] + reader->reply.request.len[STREAM_ERR] == 0 ||
	    hold.duration_s < reader->reply.request.hold.duration_s)
		drop_longer_holds(server, reader, hold.duration_s);
	if (!server->keeper_takes_holds || (reader->has_told_keeper && !reader->reply.ended))
		return;
	reader_holds_tell_keeper(server->spool, reader->reply.request.attempt, &hold, outbox);
	reader->has_told_keeper = true;
}

/* All reads are complete: respond, read again past a gap, or wait for more output. */
static void finish_reads(struct output_server *server, struct output_reader *reader,
			 uint64_t now_us, struct outbox *outbox)
{
	if (output_reply_skip_gaps(&reader->reply, &reader->header)) {
		set_state(server, reader, READER_DUE);
		return;
	}
	const struct output_chunk chunk = output_reply_finish(&reader->reply);
	bool progressed = false;

	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		progressed = progressed || chunk.body[i].len > 0 ||
			     chunk.offset[i] != reader->reply.request.offset[i];
	if (reader->reply.ended && reader->reply.file_missing && !progressed && !chunk.eof) {
		fail_reader(server, reader, ERROR_REMOVED, outbox);
		return;
	}
	const bool responds = progressed || reader->reply.ended || now_us >= reader->deadline_us;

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
	if (err == OK && part == READ_HEADER)
		err = output_index_header_decode(event->read.body, &reader->header);
	else if (err == OK)
		err = buffer_append(&reader->reply.parts[part], event->read.body);
	/* A missing file is normal for an empty stream. Without an index, there are no gaps. */
	if (err != OK && (part == PART_OUT || part == PART_ERR))
		reader->reply.file_missing = reader->reply.file_missing ||
					     reader->reply.final_entry.size[part - PART_OUT] > 0;
	for (uint32_t i = 0; i < READ_COUNT; i++)
		pending = pending || reader->tokens[i] != 0;
	if (!pending)
		finish_reads(server, reader, event->now_us, outbox);
}

static void send_results(struct output_server *server, struct output_reader *reader,
			 const struct event *event, struct outbox *outbox)
{
	const struct bytes data = event->read.body;
	const uint64_t offset = reader->reply.offset[STREAM_OUT];
	const struct attempt attempt = reader->reply.request.attempt;

	if (reader->reply.request.was_damaged)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "a client reports that result files are damaged: file=%s",
			   spool_path(attempt, RESULTS_FILE).s);
	if (data.len > 0)
		needed_handle_read(server->spool, &reader->reply.request, data.len, outbox);
	const bool compresses = output_request_wants_compression(&reader->reply.request,
								 reader->purpose == PURPOSE_LOCAL);
	AUTO_BUFFER frame = BUFFER_INIT(OUTPUT_CHUNK_MAX);
	const struct output_chunk chunk =
		output_chunk_of_results(data, offset, compresses ? server->compress : NULL, &frame);

	send_chunk(server, reader, &chunk, outbox);
}

static void handle_export_read(struct output_server *server, struct output_reader *reader,
			       const struct event *event, struct outbox *outbox)
{
	const enum export_progress progress =
		reader->reply.ended ? output_export_handle_read(&reader->export, event)
				    : EXPORT_UNREADABLE;
	const struct output_chunk chunk = output_chunk_of_results(
		buffer_bytes(&reader->export.chunk), reader->export.offset, NULL, NULL);
	const struct rpc_response unreadable = {.code = EXIT_UNAVAILABLE,
						.error = BYTES("cannot read the job's output")};

	switch (progress) {
	case EXPORT_READS:
		continue_export(server, reader, outbox);
		break;
	case EXPORT_DONE:
		send_chunk(server, reader, &chunk, outbox);
		break;
	case EXPORT_EVICTED:
		fail_reader(server, reader, ERROR_REMOVED, outbox);
		break;
	case EXPORT_UNREADABLE:
		outbox_respond(outbox, &reader->peer, reader->purpose, reader->request_id,
			       unreadable);
		free_reader(server, reader);
		break;
	}
}

static void dispatch_read(struct output_server *server, struct output_reader *reader, uint32_t part,
			  const struct event *event, struct outbox *outbox)
{
	if (!reader->reply.request.results)
		complete_read(server, reader, part, event, outbox);
	else if (attempt_is_output(reader->reply.request.attempt))
		handle_export_read(server, reader, event, outbox);
	else
		send_results(server, reader, event, outbox);
}

bool output_server_handle_read(struct output_server *server, const struct event *event,
			       struct outbox *outbox)
{
	struct output_reader *reader;

	TAILQ_FOREACH (reader, &server->queues[READER_READING], queue)
		for (uint32_t part = 0; part < READ_COUNT; part++)
			if (reader->tokens[part] == event->read.token) {
				dispatch_read(server, reader, part, event, outbox);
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
		if (!attempt_equal(reader->reply.request.attempt, attempt))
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
		if (reader->reply.request.hold.duration_s ==
		    0) /* it can date from an earlier attempt */
			renew_hold(server, reader, NULL, now_us, outbox);
		fail_reader(
			server, reader,
			reader->reply.request.results
				? "it does not have them; they may have been fetched or deleted, "
				  "or have expired"
				: "this worker has no output for that attempt: it never started "
				  "here, "
				  "or its output has expired",
			outbox);
		return;
	}
	start_reads(server, reader, outbox);
	if (reader->empty) /* no read was needed */
		finish_reads(server, reader, now_us, outbox);
}

/* The director takes chunks only in order, and some chunks of output take more reads than others. */
static bool follows_other_export(const struct output_server *server,
				 const struct output_reader *reader)
{
	const struct attempt attempt = reader->reply.request.attempt;
	const struct output_reader *other;

	TAILQ_FOREACH (other, &server->queues[READER_READING], queue)
		if (attempt_is_output(attempt) &&
		    attempt_equal(other->reply.request.attempt, attempt))
			return true;
	return false;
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
		else if (!follows_other_export(server, reader))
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

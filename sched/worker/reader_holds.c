/* What a reader's hold does on the worker. */
#include "sched/worker/reader_holds.h"

/* Once the end has been sent, this part of a hold's duration remains, in case the last responses get
 * lost. Output of one response needs none. */
#define AFTER_END_DIVISOR 60u

/* Whether the reader has been sent all that it wants of the attempt. A read without the index may be
 * for only one of the streams that it follows. */
static bool is_last_response(const struct output_request *request, const struct output_chunk *chunk)
{
	const bool reads_out = request->len[STREAM_OUT] > 0;
	const bool reads_err = request->len[STREAM_ERR] > 0;

	if (request->index_offset > 0)
		return chunk->eof && (reads_out || reads_err);
	return chunk->eof && reads_out && reads_err;
}

static uint64_t sent_bytes(const struct output_chunk *chunk)
{
	return chunk->offset[STREAM_OUT] + chunk->body[STREAM_OUT].len + chunk->offset[STREAM_ERR] +
	       chunk->body[STREAM_ERR].len;
}

static bool may_be_retried(struct spool *spool, struct attempt attempt)
{
	const struct spool_entry *entry = spool_find(spool, attempt);

	if (entry != NULL)
		return entry->state == SPOOL_LOST || entry->code != 0 || entry->signal != 0;
	const struct retained_output *output = spool_find_retained(spool, attempt);

	return output != NULL && output->output_class == OUTPUT_PREFERRED;
}

/* Such a reader can stall on the end of this attempt while the next one runs. */
static bool goes_on(struct spool *spool, const struct output_request *request)
{
	return request->hold.reach == HOLD_LATER_STEPS ||
	       (request->hold.reach == HOLD_RETRIES && may_be_retried(spool, request->attempt));
}

struct output_hold reader_holds_renew(struct spool *spool, const struct output_request *request,
				      const struct output_chunk *chunk, uint64_t now_us)
{
	struct evictable_outputs *outputs = &spool->evictable;
	const struct attempt read = request->attempt;
	const uint64_t sent = chunk ? sent_bytes(chunk) : 0;
	struct output_hold hold = request->hold;

	if (hold.reader == 0)
		return hold;
	const struct job_hold *earlier = output_holds_find(&outputs->holds, read.job, hold.reader);
	const bool is_new = earlier == NULL;
	const bool has_moved = !is_new && (!attempt_equal(earlier->attempt, read) ||
					   earlier->hold.reach != hold.reach);

	if (chunk && is_last_response(request, chunk) && !goes_on(spool, request))
		hold.duration_s = sent > OUTPUT_CHUNK_MAX ? hold.duration_s / AFTER_END_DIVISOR : 0;
	output_holds_set(&outputs->holds, read, &hold, sent > OUTPUT_TAIL_MAX, now_us);
	if (hold.duration_s == 0 || has_moved)
		evictable_outputs_release(outputs);
	/* The search is costly. Of the attempts behind one in the table, only a parallel step can be older. */
	if (hold.duration_s > 0 && (is_new || has_moved) &&
	    (spool_find(spool, read) == NULL || (is_new && hold.reach == HOLD_LATER_STEPS)))
		evictable_outputs_hold(outputs, read.job);
	return hold;
}

static bool is_running(struct spool *spool, struct attempt attempt)
{
	const struct spool_entry *entry = spool_find(spool, attempt);

	return entry != NULL && spool_entry_is_running(entry);
}

static void send_hold(struct attempt attempt, const struct output_hold *hold, struct outbox *outbox)
{
	const struct keeper_message message = {
		.type = KEEPER_HOLD, .attempt = attempt, .hold = *hold};

	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, &message));
}

static void send_hold_from_beginning(struct attempt attempt, struct output_hold hold,
				     struct outbox *outbox)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (hold.position[i] != POSITION_NOT_FOLLOWED)
			hold.position[i] = 0;
	send_hold(attempt, &hold, outbox);
}

/* While the reader's own attempt runs, it holds no other: the two may be parallel steps, of which the
 * first could wait for the second forever. */
void reader_holds_tell_keeper(struct spool *spool, struct attempt read,
			      const struct output_hold *hold, struct outbox *outbox)
{
	if (is_running(spool, read)) {
		send_hold(read, hold, outbox);
		return;
	}
	for (uint32_t i = spool->idle_count; i < spool->count && hold->reach != HOLD_NO_OTHER;
	     i++) {
		const struct spool_entry *entry = spool->entries[i];

		if (output_hold_reaches(hold->reach, read, entry->attempt) &&
		    spool_entry_is_running(entry) && outbox_has_space(outbox))
			send_hold_from_beginning(entry->attempt, *hold, outbox);
	}
}

void reader_holds_handle_start(struct spool *spool, struct attempt started, struct outbox *outbox)
{
	const struct job_hold *item = NULL;

	for (uint32_t i = 0; i < OUTPUT_ATTEMPT_HOLDS_MAX && outbox_has_space(outbox); i++) {
		item = output_holds_next(&spool->evictable.holds, started.job, item);
		if (item == NULL)
			return;
		if (attempt_equal(item->attempt, started))
			send_hold(started, &item->hold, outbox);
		else if (output_hold_reaches(item->hold.reach, item->attempt, started) &&
			 !is_running(spool, item->attempt))
			send_hold_from_beginning(started, item->hold, outbox);
	}
}

void reader_holds_turn(struct spool *spool, uint64_t now_us, struct outbox *outbox)
{
	struct output_holds *holds = &spool->evictable.holds;
	const uint32_t count = holds->count;

	output_holds_expire(holds, now_us);
	if (holds->count < count)
		evictable_outputs_release(&spool->evictable);
	if (!holds->file_is_outdated)
		return;
	AUTO_BUFFER file = BUFFER_INIT(OUTPUT_HOLDS_MAX * OUTPUT_HOLD_RECORD_SIZE);

	holds->file_is_outdated = false;
	output_holds_encode(holds, &file);
	outbox_put_lazy(outbox, OUTPUT_HOLDS_FILE, buffer_bytes(&file), 0);
}

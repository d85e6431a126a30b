/* The states of result archives. */
#include "sched/worker/needed_results.h"

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/tar_scanner.h"
#include "sched/shared/proto/results/result_moves.h"

/* An archive without entries has only its end marker. */
#define EMPTY_ARCHIVE_SIZE (UINT64_C(2) * TAR_BLOCK_SIZE)

/* --- States --- */

static void change_state(struct spool *s, struct attempt attempt, struct stored_result *result,
			 enum result_state next, struct outbox *outbox)
{
	const bool was_needed = stored_result_is_needed(result);

	stored_result_move(result, next);
	s->results_changed = true;
	const bool drops_unpacked =
		result->end == RESULTS_UNPACKED && !stored_result_is_needed(result);

	if (next == RESULT_NONE || drops_unpacked)
		outbox_remove_lazy(outbox, spool_path(attempt, RESULTS_FILE).s);
	if (drops_unpacked)
		outbox_remove_lazy(outbox, spool_path(attempt, UNPACKED_DIRECTORY).s);
	if (was_needed && !stored_result_is_needed(result))
		outbox_put_lazy(outbox, spool_path(attempt, SPOOL_CACHE_FILE).s, BYTES("\n"), 0);
	else if (!was_needed && stored_result_is_needed(result))
		outbox_remove_lazy(outbox, spool_path(attempt, SPOOL_CACHE_FILE).s);
}

static uint64_t bytes_without_results(uint64_t bytes, uint64_t output_size)
{
	return min_u64(bytes, output_size + SPOOL_DIRECTORY_OVERHEAD);
}

/* Remove the attempt from whichever queue has it. */
static bool take_retained(struct spool *s, struct attempt attempt, struct retained_output *out)
{
	const struct retained_output *found = retained_outputs_find(&s->needed, attempt);

	if (found) {
		*out = retained_outputs_take(&s->needed, found);
		return true;
	}
	found = evictable_outputs_find(&s->evictable, attempt);
	if (found)
		*out = evictable_outputs_take(&s->evictable, found);
	return found != NULL;
}

enum result_state needed_state(struct spool *s, struct attempt attempt)
{
	const struct spool_entry *entry = spool_find(s, attempt);

	if (entry)
		return entry->results.state;
	const struct retained_output *output = spool_find_retained(s, attempt);

	return output ? output->results.state : RESULT_NONE;
}

void needed_set_state(struct spool *s, struct attempt attempt, enum result_state next,
		      struct outbox *outbox)
{
	struct spool_entry *entry = spool_find(s, attempt);
	struct retained_output output;

	if (entry) {
		change_state(s, attempt, &entry->results, next, outbox);
		if (next != RESULT_NONE)
			return;
		spool_unpark(s, entry); /* the sizes of idle entries are summed */
		entry->disk_bytes =
			bytes_without_results(entry->disk_bytes, entry->out_size + entry->err_size +
									 entry->checkpoint_bytes);
		return;
	}
	const bool is_known = take_retained(s, attempt, &output);

	must(is_known);
	change_state(s, attempt, &output.results, next, outbox);
	if (next == RESULT_NONE)
		output.bytes = bytes_without_results(output.bytes, output.size[STREAM_OUT] +
									   output.size[STREAM_ERR]);
	if (stored_result_is_needed(&output.results))
		retained_outputs_add(&s->needed, &output);
	else
		evictable_outputs_add(&s->evictable, OUTPUT_PREFERRED, &output);
}

void needed_make_cache(struct spool *s, const struct needed_cursor *held, struct outbox *outbox)
{
	needed_set_state(s, held->attempt, RESULT_CACHE, outbox);
}

/* --- Admission --- */

/* Clients fetch only a step's last attempt, and only the last of the steps that share a
 * directory. */
static bool supersedes(const struct spool_entry *entry, struct attempt other,
		       struct stored_result results, uint64_t ended_wall_us)
{
	if (!id_equal(other.job, entry->attempt.job))
		return false;
	if (other.step == entry->attempt.step)
		return other.number < entry->attempt.number;
	return results.shared && entry->results.shared && ended_wall_us <= entry->ended_wall_us;
}

/* That checkpoint may be only here, and only the director knows when the job can do without it. */
static bool began_from_checkpoint(const struct spool_entry *entry)
{
	struct assignment assignment;

	return assignment_decode(buffer_bytes(&entry->assignment), &assignment) != OK ||
	       assignment.options.files.checkpoint.blob.size > 0;
}

static void release_superseded(struct spool *s, const struct spool_entry *entry,
			       struct outbox *outbox)
{
	if (entry->attempt.number == 1 && !entry->results.shared)
		return;
	if (!entry->results.shared && began_from_checkpoint(entry))
		return;
	for (struct needed_cursor held = {0}; needed_next(s, &held);) {
		if (!supersedes(entry, held.attempt, *held.results, held.ended_wall_us))
			continue;
		needed_make_cache(s, &held, outbox);
		held = (struct needed_cursor){0}; /* a release invalidates it */
	}
}

static void move_behind(struct spool_entry *entry, struct attempt other, uint64_t ended_wall_us)
{
	/* Steps in sequence share a number, and their order needs no clock. */
	const bool is_parallel =
		other.step != entry->attempt.step && other.number != entry->attempt.number;

	if (!is_parallel || !id_equal(other.job, entry->attempt.job) ||
	    ended_wall_us < entry->ended_wall_us)
		return;
	const uint64_t duration_us =
		entry->ended_wall_us - min_u64(entry->started_wall_us, entry->ended_wall_us);

	entry->ended_wall_us = ended_wall_us + 1;
	entry->started_wall_us = entry->ended_wall_us - duration_us;
}

static void move_behind_queue(struct spool_entry *entry, const struct retained_outputs *queue,
			      uint64_t wall_us)
{
	for (uint32_t i = retained_outputs_count(queue); i-- > 0;) {
		const struct retained_output *other = retained_outputs_at(queue, i);

		if (other->ended_wall_us <= wall_us)
			break; /* they are sorted by it */
		move_behind(entry, other->attempt, other->ended_wall_us);
	}
}

void needed_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us)
{
	const struct retained_outputs *queue;

	if (entry->ended_wall_us > wall_us)
		return; /* it ended before the clock was set back */
	for (uint32_t i = 0; i < s->count; i++)
		if (s->entries[i]->ended_wall_us > wall_us)
			move_behind(entry, s->entries[i]->attempt, s->entries[i]->ended_wall_us);
	for (uint32_t i = 0; (queue = evictable_outputs_queue(&s->evictable, i)); i++)
		move_behind_queue(entry, queue, wall_us);
	move_behind_queue(entry, &s->needed, wall_us);
}

void needed_add(struct spool *s, struct spool_entry *entry, struct bytes header)
{
	const uint64_t size = results_archive_size(header);

	entry->disk_bytes += size;
	if (size <= EMPTY_ARCHIVE_SIZE)
		return;
	/* Of all but the first archive, a client reads only the files that were not uploaded. */
	entry->results.end =
		RESULTS_HEADER_SIZE + min_u64(get_u64(header.data + RESULTS_CHANGED_OFFSET), size);
	stored_result_move(&entry->results, RESULT_NEEDED);
	s->results_changed = true;
}

void needed_add_unpacked(struct spool *s, struct spool_entry *entry)
{
	entry->results.end = RESULTS_UNPACKED;
	stored_result_move(&entry->results, RESULT_NEEDED);
	s->results_changed = true;
}

struct id needed_find_unpacked(const struct spool *s)
{
	for (struct needed_cursor held = {0}; needed_next(s, &held);)
		if (held.results->end == RESULTS_UNPACKED)
			return held.attempt.job;
	return id_none;
}

bool needed_has_shared_unpacked(const struct spool *s, struct id job)
{
	for (struct needed_cursor held = {0}; needed_next(s, &held);)
		if (held.results->end == RESULTS_UNPACKED && held.results->shared &&
		    id_equal(held.attempt.job, job))
			return true;
	return false;
}

void needed_add_checkpoint(struct spool *s, struct spool_entry *entry, struct outbox *outbox)
{
	if (stored_result_is_needed(&entry->results))
		return;
	if (entry->results.end == 0)
		entry->results.end = UINT64_MAX; /* the status records the need by a nonzero end */
	change_state(s, entry->attempt, &entry->results, RESULT_NEEDED, outbox);
}

void needed_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		  struct outbox *outbox)
{
	if (results_archive_size(header) == 0)
		return;
	release_superseded(s, entry, outbox);
	needed_add(s, entry, header);
}

/* --- Reads --- */

static void keep_for_dependent(struct spool *s, struct attempt attempt, uint64_t end,
			       struct outbox *outbox)
{
	struct spool_entry *entry = spool_find(s, attempt);
	struct retained_output output;

	if (entry && entry->state <= SPOOL_CLOSING)
		return; /* a restarted agent has yet to learn its end, and keeps it then */
	if (end == 0 && needed_state(s, attempt) == RESULT_NONE)
		return; /* neither side knows where the archive ends */
	if (!entry && !take_retained(s, attempt, &output))
		return;
	struct stored_result *result = entry ? &entry->results : &output.results;

	if (result->move_state == MOVE_DONE)
		result->move_state = MOVE_PENDING;
	if (result->state == RESULT_NONE)
		result->end = end;
	if (result->state == RESULT_NONE || result->state == RESULT_CACHE)
		change_state(s, attempt, result, RESULT_NEEDED, outbox);
	if (!entry)
		retained_outputs_add(&s->needed, &output);
}

/* NULL unless the attempt's archive is needed. */
static struct stored_result *find_needed_result(struct spool *s, struct attempt attempt)
{
	struct needed_cursor held;

	return needed_find(s, attempt, &held) ? held.results : NULL;
}

void needed_mark_received(struct spool *s, struct attempt attempt, struct outbox *outbox)
{
	struct stored_result *result = find_needed_result(s, attempt);

	if (!result || result->receipt != RECEIPT_NONE)
		return;
	result->receipt = RECEIPT_NEW;
	s->results_changed = true;
	outbox_put_lazy(outbox, spool_path(attempt, SPOOL_RECEIVED_FILE).s, BYTES("\n"), 0);
}

static void handle_download(struct spool *s, const struct output_request *request, size_t len,
			    struct outbox *outbox)
{
	const uint64_t offset = request->offset[STREAM_OUT];
	struct stored_result *result = find_needed_result(s, request->attempt);
	/* The footer, which a client reads early, lies beyond the end. */
	const bool has_end = result && offset <= result->end && offset + len >= result->end;

	if (!has_end)
		return;
	needed_mark_received(s, request->attempt, outbox);
	if (result->state == RESULT_NEEDED && !request->is_no_confirmation)
		needed_set_state(s, request->attempt, RESULT_SENT, outbox);
}

void needed_handle_read(struct spool *s, const struct output_request *request, size_t len,
			struct outbox *outbox)
{
	struct needed_cursor held;

	/* UPGRADE_FROM(0.6.0): ignore RESULTS_RELEASE, which only its director sends. */
	if (request->use == RESULTS_KEEP)
		keep_for_dependent(s, request->attempt, request->offset[STREAM_OUT], outbox);
	else if (request->use == RESULTS_RELEASE && needed_find(s, request->attempt, &held))
		needed_make_cache(s, &held, outbox);
	else if (request->use == RESULTS_FETCH)
		handle_download(s, request, len, outbox);
}

/* --- Iteration --- */

static void read_output(struct needed_cursor *cursor, const struct retained_output *output)
{
	cursor->attempt = output->attempt;
	cursor->ended_wall_us = output->ended_wall_us;
	cursor->disk_bytes = output->bytes;
	cursor->results = (struct stored_result *)&output->results;
}

/* Returns false unless its archive is needed. */
static bool read_entry(struct needed_cursor *cursor, struct spool_entry *entry)
{
	if (!stored_result_is_needed(&entry->results))
		return false;
	cursor->attempt = entry->attempt;
	cursor->ended_wall_us = entry->ended_wall_us;
	cursor->disk_bytes = entry->disk_bytes;
	cursor->results = &entry->results;
	return true;
}

bool needed_find(struct spool *s, struct attempt attempt, struct needed_cursor *out)
{
	struct spool_entry *entry = spool_find(s, attempt);

	*out = (struct needed_cursor){0};
	if (entry)
		return read_entry(out, entry);
	const struct retained_output *output = retained_outputs_find(&s->needed, attempt);

	if (output)
		read_output(out, output);
	return output != NULL;
}

bool needed_next(const struct spool *s, struct needed_cursor *cursor)
{
	if (cursor->queue_index < retained_outputs_count(&s->needed)) {
		read_output(cursor, retained_outputs_at(&s->needed, cursor->queue_index++));
		return true;
	}
	while (cursor->table_index < s->count)
		if (read_entry(cursor, s->entries[cursor->table_index++]))
			return true;
	return false;
}

bool needed_next_unmoved(const struct spool *s, struct needed_cursor *cursor)
{
	while (needed_next(s, cursor))
		if (cursor->results->move_state != MOVE_DONE)
			return true;
	return false;
}

struct needed_total needed_sum(const struct spool *s)
{
	struct needed_total total = {s->needed.bytes, retained_outputs_count(&s->needed)};

	for (struct needed_cursor held = {.queue_index = total.count}; needed_next(s, &held);) {
		total.bytes += held.disk_bytes;
		total.count++;
	}
	return total;
}

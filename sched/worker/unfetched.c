/* The states and the quota of result archives. */
#include "sched/worker/unfetched.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/proto/files/tar_scanner.h"

/* An archive without entries has only its end marker. */
#define EMPTY_ARCHIVE_SIZE (UINT64_C(2) * TAR_BLOCK_SIZE)

/* --- States --- */

static void change_state(struct spool *s, struct attempt attempt, struct stored_result *result,
			 enum result_state next, struct outbox *outbox)
{
	const bool was_promised = stored_result_is_promised(result);

	stored_result_move(result, next);
	s->results_changed = true;
	const bool drops_unpacked =
		result->end == RESULTS_UNPACKED && !stored_result_is_promised(result);

	if (next == RESULT_NONE || drops_unpacked)
		outbox_remove_lazy(outbox, spool_path(attempt, RESULTS_FILE).s);
	if (drops_unpacked)
		outbox_remove_lazy(outbox, spool_path(attempt, UNPACKED_DIRECTORY).s);
	if (was_promised && !stored_result_is_promised(result))
		outbox_put_lazy(outbox, spool_path(attempt, SPOOL_RELEASED_FILE).s, BYTES("\n"), 0);
	else if (!was_promised && stored_result_is_promised(result))
		outbox_remove_lazy(outbox, spool_path(attempt, SPOOL_RELEASED_FILE).s);
}

static uint64_t bytes_without_results(uint64_t bytes, uint64_t output_size)
{
	return min_u64(bytes, output_size + SPOOL_DIRECTORY_OVERHEAD);
}

/* Remove the attempt from whichever queue has it. */
static bool take_retained(struct spool *s, struct attempt attempt, struct retained_output *out)
{
	if (promised_outputs_take(&s->promised, attempt, out))
		return true;
	const struct retained_output *found = evictable_outputs_find(&s->evictable, attempt);

	if (found)
		*out = evictable_outputs_take(&s->evictable, found);
	return found != NULL;
}

enum result_state promised_state(struct spool *s, struct attempt attempt)
{
	const struct spool_entry *entry = spool_find(s, attempt);

	if (entry)
		return entry->results.state;
	const struct retained_output *output = spool_find_retained(s, attempt);

	return output ? output->results.state : RESULT_NONE;
}

void promised_set_state(struct spool *s, struct attempt attempt, enum result_state next,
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
	if (stored_result_is_promised(&output.results))
		promised_outputs_add(&s->promised, &output);
	else
		evictable_outputs_add(&s->evictable, OUTPUT_PREFERRED, &output);
}

void promised_release(struct spool *s, const struct promised_cursor *held, struct outbox *outbox)
{
	promised_set_state(s, held->attempt, RESULT_RELEASED, outbox);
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
	for (struct promised_cursor held = {0}; promised_next(s, &held);) {
		if (!supersedes(entry, held.attempt, *held.results, held.ended_wall_us))
			continue;
		promised_release(s, &held, outbox);
		held = (struct promised_cursor){0}; /* a release invalidates it */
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

void promised_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us)
{
	const struct retained_outputs *queue;

	if (entry->ended_wall_us > wall_us)
		return; /* it ended before the clock was set back */
	for (uint32_t i = 0; i < s->count; i++)
		if (s->entries[i]->ended_wall_us > wall_us)
			move_behind(entry, s->entries[i]->attempt, s->entries[i]->ended_wall_us);
	for (uint32_t i = 0; (queue = evictable_outputs_queue(&s->evictable, i)); i++)
		move_behind_queue(entry, queue, wall_us);
	move_behind_queue(entry, &s->promised.active, wall_us);
	move_behind_queue(entry, &s->promised.dormant, wall_us);
}

/* Which of the promised archives a sum includes. */
enum counted { COUNT_FOR_QUOTA, COUNT_WITHOUT_INPUTS, COUNT_EXEMPT, COUNT_ALL };

static bool is_counted(const struct stored_result *result, enum counted counted)
{
	const bool is_exempt = result->delivery == DELIVERY_EXEMPT;

	switch (counted) {
	case COUNT_FOR_QUOTA:
		return !is_exempt;
	case COUNT_WITHOUT_INPUTS:
		return !is_exempt && !result->is_input;
	case COUNT_EXEMPT:
		return is_exempt;
	case COUNT_ALL:
		break;
	}
	return true;
}

static bool next_counted(const struct spool *s, enum counted counted, struct promised_cursor *held)
{
	while (promised_next(s, held))
		if (is_counted(held->results, counted))
			return true;
	return false;
}

/* Of one owner, or with NULL of all. */
static struct result_usage count_usage(const struct spool *s, enum counted counted,
				       const uint32_t *owner)
{
	const bool counts_exempt = counted == COUNT_EXEMPT || counted == COUNT_ALL;
	struct promised_cursor held = {.skips_dormant = !counts_exempt || !owner};
	struct result_usage usage = {0};

	if (counts_exempt && !owner) {
		usage.bytes = s->promised.dormant.bytes;
		usage.count = retained_outputs_count(&s->promised.dormant);
	}
	while (next_counted(s, counted, &held)) {
		if (owner && held.results->owner != *owner)
			continue;
		usage.bytes += held.disk_bytes;
		usage.count++;
	}
	return usage;
}

static void refuse(struct spool_entry *entry, uint64_t size, const char *worker_name,
		   struct outbox *outbox)
{
	stored_result_move(&entry->results, RESULT_REFUSED);
	if (entry->code == 0)
		entry->code = EXIT_RUN_FAILED;
	/* The director acts on some reasons, such as a drain. */
	if (entry->end_reason == END_REASON_NONE) {
		entry->end_reason = END_REASON_OTHER;
		snprintf(entry->reason, sizeof(entry->reason),
			 "result files refused: no room in spool_max; see `witan node results "
			 "%.44s`",
			 worker_name);
	}
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "result files refused: no room in spool_max: job=%s size=%s",
		   id_text(entry->attempt.job).s, text_size(size).s);
}

void promised_add(struct spool *s, struct spool_entry *entry, struct bytes header)
{
	const uint64_t size = results_archive_size(header);

	entry->disk_bytes += size;
	if (size <= EMPTY_ARCHIVE_SIZE)
		return;
	/* Of all but the first archive, a client reads only the files that were not uploaded. */
	entry->results.end =
		RESULTS_HEADER_SIZE + min_u64(get_u64(header.data + RESULTS_CHANGED_OFFSET), size);
	stored_result_move(&entry->results, RESULT_PROMISED);
	s->results_changed = true;
}

void promised_add_unpacked(struct spool *s, struct spool_entry *entry)
{
	entry->results.end = RESULTS_UNPACKED;
	stored_result_move(&entry->results, RESULT_PROMISED);
	s->results_changed = true;
}

struct id promised_find_unpacked(const struct spool *s)
{
	for (struct promised_cursor held = {.skips_dormant = true}; promised_next(s, &held);)
		if (held.results->end == RESULTS_UNPACKED)
			return held.attempt.job;
	return id_none;
}

void promised_add_checkpoint(struct spool *s, struct spool_entry *entry, struct outbox *outbox)
{
	if (stored_result_is_promised(&entry->results))
		return;
	if (entry->results.end == 0)
		entry->results.end = UINT64_MAX; /* the status records a promise by a nonzero end */
	change_state(s, entry->attempt, &entry->results, RESULT_PROMISED, outbox);
}

void promised_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		    const char *worker_name, struct outbox *outbox)
{
	const uint64_t size = results_archive_size(header);

	if (size == 0)
		return;
	const uint64_t changed_size = get_u64(header.data + RESULTS_CHANGED_OFFSET);

	release_superseded(s, entry, outbox);
	const bool is_full = count_usage(s, COUNT_ALL, NULL).count >= SPOOL_PROMISED_MAX;

	if (is_full && changed_size > 0)
		refuse(entry, size, worker_name, outbox);
	else if (is_full)
		entry->disk_bytes += size;
	else
		promised_add(s, entry, header);
}

/* --- The quota --- */

/* Boyer and Moore's vote: if one owner has more than half of the weight, this finds one of their
 * archives. */
static struct promised_cursor find_majority(const struct spool *s, enum counted counted,
					    bool by_size)
{
	struct promised_cursor leader = {0};
	uint64_t lead = 0;

	for (struct promised_cursor held = {.skips_dormant = true};
	     next_counted(s, counted, &held);) {
		const uint64_t weight = by_size ? held.disk_bytes : 1;

		if (leader.results && leader.results->owner == held.results->owner) {
			lead += weight;
		} else if (weight <= lead) {
			lead -= weight;
		} else {
			lead = weight - lead;
			leader = held;
		}
	}
	return leader;
}

/* An attempt that has lost its status may have an archive; see attempt_recover_results(). */
static bool is_recovering(const struct spool *s)
{
	for (uint32_t i = s->idle_count; i < s->count; i++) {
		const struct spool_entry *entry = s->entries[i];

		if (entry->state == SPOOL_LOST &&
		    (entry->ended_wall_us == 0 || entry->results_token != 0))
			return true;
	}
	return false;
}

/* Whether the archives of unknown owners could fill somebody's quota. */
static bool may_hide_full_owner(const struct spool *s, uint64_t spool_max)
{
	const uint32_t unknown = 0;

	return count_usage(s, COUNT_FOR_QUOTA, &unknown).count > 0 &&
	       result_usage_fills_owner(count_usage(s, COUNT_FOR_QUOTA, NULL), spool_max);
}

static struct result_room everybody_waits(const struct spool *s, uint64_t spool_max)
{
	return (struct result_room){.spool_max = spool_max,
				    .is_full = true,
				    .exempt = count_usage(s, COUNT_EXEMPT, NULL)};
}

static struct result_room find_room(const struct spool *s, enum counted counted, uint64_t spool_max)
{
	const struct result_usage total = count_usage(s, counted, NULL);
	struct result_room room = {.spool_max = spool_max};

	if (result_usage_fills_total(total, spool_max))
		return everybody_waits(s, spool_max);
	if (!result_usage_fills_owner(total, spool_max))
		return room;
	for (uint32_t i = 0; i < FULL_OWNERS_MAX; i++) {
		const struct promised_cursor leader = find_majority(s, counted, i == 0);

		if (!leader.results)
			continue;
		const uint32_t *owner = &leader.results->owner;

		if (!result_usage_fills_owner(count_usage(s, counted, owner), spool_max))
			continue;
		const struct result_usage exempt = count_usage(s, COUNT_EXEMPT, owner);

		room.full_owners[i] = leader.attempt.job;
		room.exempt.bytes = max_u64(room.exempt.bytes, exempt.bytes);
		room.exempt.count = (uint32_t)max_u64(room.exempt.count, exempt.count);
	}
	return room;
}

struct result_room promised_room(const struct spool *s, uint64_t spool_max)
{
	if (is_recovering(s) || may_hide_full_owner(s, spool_max))
		return everybody_waits(s, spool_max);
	struct result_room room = find_room(s, COUNT_FOR_QUOTA, spool_max);

	if (result_room_blocks_jobs(room))
		room.admits_dependents =
			!result_room_blocks_jobs(find_room(s, COUNT_WITHOUT_INPUTS, spool_max));
	return room;
}

static struct result_usage count_exempted(const struct spool *s)
{
	struct result_usage usage = {.bytes = s->promised.dormant_room,
				     .count = retained_outputs_count(&s->promised.dormant)};

	for (struct promised_cursor held = {.skips_dormant = true}; promised_next(s, &held);) {
		if (held.results->delivery != DELIVERY_EXEMPT)
			continue;
		usage.bytes += promised_room_needed(held.disk_bytes);
		usage.count++;
	}
	return usage;
}

/* Exempt archives never exceed the free space, and leave room for a full spool. */
void promised_exempt_delivered(struct spool *s, uint64_t free_bytes, uint64_t spool_max,
			       struct outbox *outbox)
{
	if (!s->has_counted_deliveries || free_bytes == 0 || free_bytes < spool_max)
		return;
	struct result_usage exempt = count_exempted(s);

	s->has_counted_deliveries = false;
	for (struct promised_cursor held = {.skips_dormant = true}; promised_next(s, &held);) {
		if (held.results->delivery != DELIVERY_COUNTED)
			continue;
		if (exempt.count >= SPOOL_EXEMPT_MAX ||
		    exempt.bytes + promised_room_needed(held.disk_bytes) > free_bytes) {
			s->has_counted_deliveries = true;
			continue;
		}
		held.results->delivery = DELIVERY_EXEMPT;
		exempt.bytes += promised_room_needed(held.disk_bytes);
		exempt.count++;
		s->results_changed = true;
		outbox_put_lazy(outbox, spool_path(held.attempt, SPOOL_DELIVERED_FILE).s,
				BYTES(SPOOL_EXEMPT_TEXT), 0);
	}
	promised_outputs_move_dormant(&s->promised);
}

struct result_usage promised_usage(const struct spool *s)
{
	return count_usage(s, COUNT_ALL, NULL);
}

/* --- Reads --- */

static void keep_for_dependent(struct spool *s, struct attempt attempt, uint64_t end,
			       struct outbox *outbox)
{
	struct spool_entry *entry = spool_find(s, attempt);
	struct retained_output output;

	if (entry && entry->state <= SPOOL_CLOSING)
		return; /* a restarted agent has yet to learn its end, and promises it then */
	if (end == 0 && promised_state(s, attempt) == RESULT_NONE)
		return; /* neither side knows where the archive ends */
	if (!entry && !take_retained(s, attempt, &output))
		return;
	struct stored_result *result = entry ? &entry->results : &output.results;

	if (result->state == RESULT_NONE)
		result->end = end;
	if (result->state == RESULT_NONE || result->state == RESULT_RELEASED)
		change_state(s, attempt, result, RESULT_PROMISED, outbox);
	if (!entry)
		promised_outputs_add(&s->promised, &output);
}

/* NULL unless the attempt's archive is promised. */
static struct stored_result *find_promised_result(struct spool *s, struct attempt attempt)
{
	struct promised_cursor held;

	return promised_find(s, attempt, &held) ? held.results : NULL;
}

void promised_mark_delivered(struct spool *s, struct attempt attempt, struct outbox *outbox)
{
	struct stored_result *result = find_promised_result(s, attempt);

	if (!result || result->delivery != DELIVERY_NONE)
		return;
	result->delivery = DELIVERY_COUNTED;
	s->has_counted_deliveries = s->has_new_delivery = true;
	outbox_put_lazy(outbox, spool_path(attempt, SPOOL_DELIVERED_FILE).s, BYTES("\n"), 0);
}

static void handle_download(struct spool *s, const struct output_request *request, size_t len,
			    struct outbox *outbox)
{
	const uint64_t offset = request->offset[STREAM_OUT];
	struct stored_result *result = find_promised_result(s, request->attempt);
	/* The footer, which a client reads early, lies beyond the end. */
	const bool has_end = result && offset <= result->end && offset + len >= result->end;

	if (!has_end)
		return;
	promised_mark_delivered(s, request->attempt, outbox);
	if (result->state == RESULT_PROMISED && !request->keeps_promise)
		promised_set_state(s, request->attempt, RESULT_SENT, outbox);
}

void promised_handle_read(struct spool *s, const struct output_request *request, size_t len,
			  struct outbox *outbox)
{
	struct promised_cursor held;

	if (request->use == RESULTS_KEEP)
		keep_for_dependent(s, request->attempt, request->offset[STREAM_OUT], outbox);
	else if (request->use == RESULTS_RELEASE && promised_find(s, request->attempt, &held))
		promised_release(s, &held, outbox);
	else if (request->use == RESULTS_FETCH)
		handle_download(s, request, len, outbox);
}

/* --- Iteration --- */

static void read_output(struct promised_cursor *cursor, const struct retained_output *output)
{
	cursor->attempt = output->attempt;
	cursor->ended_wall_us = output->ended_wall_us;
	cursor->disk_bytes = output->bytes;
	cursor->results = (struct stored_result *)&output->results;
}

/* Returns false unless its archive is promised. */
static bool read_entry(struct promised_cursor *cursor, struct spool_entry *entry)
{
	if (!stored_result_is_promised(&entry->results))
		return false;
	cursor->attempt = entry->attempt;
	cursor->ended_wall_us = entry->ended_wall_us;
	cursor->disk_bytes = entry->disk_bytes;
	cursor->results = &entry->results;
	return true;
}

bool promised_find(struct spool *s, struct attempt attempt, struct promised_cursor *out)
{
	struct spool_entry *entry = spool_find(s, attempt);

	*out = (struct promised_cursor){0};
	if (entry)
		return read_entry(out, entry);
	const struct retained_output *output = promised_outputs_find(&s->promised, attempt);

	if (output)
		read_output(out, output);
	return output != NULL;
}

static const struct retained_output *output_or_null(const struct retained_outputs *queue,
						    uint32_t index)
{
	return index < queue->end - queue->first ? &queue->items[queue->first + index] : NULL;
}

bool promised_next(const struct spool *s, struct promised_cursor *cursor)
{
	const struct retained_output *active =
		output_or_null(&s->promised.active, cursor->active_index);
	const struct retained_output *dormant =
		cursor->skips_dormant ? NULL
				      : output_or_null(&s->promised.dormant, cursor->dormant_index);

	if (dormant && (!active || dormant->ended_wall_us < active->ended_wall_us)) {
		cursor->dormant_index++;
		read_output(cursor, dormant);
		return true;
	}
	if (active) {
		cursor->active_index++;
		read_output(cursor, active);
		return true;
	}
	while (cursor->table_index < s->count)
		if (read_entry(cursor, s->entries[cursor->table_index++]))
			return true;
	return false;
}

void promised_list(const struct spool *s, struct buffer *jobs)
{
	for (struct promised_cursor held = {0}; promised_next(s, &held);)
		if (buffer_append(jobs, bytes_of(&held.attempt.job, sizeof(struct id))) != OK)
			break;
}

/* The table of readers' holds, and its file. */
#include "sched/worker/output_holds.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"

void output_holds_fini(struct output_holds *holds)
{
	free(holds->items);
	*holds = (struct output_holds){0};
}

static bool is_before(const struct job_hold *item, struct id job, uint64_t reader)
{
	const int order = id_compare(&item->attempt.job, &job);

	return order < 0 || (order == 0 && item->hold.reader < reader);
}

static uint32_t find_index(const struct output_holds *holds, struct id job, uint64_t reader)
{
	uint32_t i;

	LOWER_BOUND(i, 0, holds->count, is_before(&holds->items[i], job, reader));
	return i;
}

static struct job_hold *find_hold(const struct output_holds *holds, struct id job, uint64_t reader)
{
	const uint32_t i = find_index(holds, job, reader);

	if (i == holds->count || !id_equal(holds->items[i].attempt.job, job) ||
	    holds->items[i].hold.reader != reader)
		return NULL;
	return &holds->items[i];
}

/* Returns NULL if the table is full. */
static struct job_hold *find_or_add(struct output_holds *holds, struct id job, uint64_t reader)
{
	struct job_hold *found = find_hold(holds, job, reader);

	if (found != NULL || holds->count == OUTPUT_HOLDS_MAX)
		return found;
	const struct job_hold added = {.attempt.job = job, .hold.reader = reader};
	const uint32_t i = find_index(holds, job, reader);

	GROW(holds->items, holds->capacity, holds->count + 1, 16);
	INSERT_AT(holds->items, holds->count, i, added);
	return &holds->items[i];
}

static void end_hold(struct output_holds *holds, struct id job, uint64_t reader)
{
	const struct job_hold *item = find_hold(holds, job, reader);

	if (item == NULL)
		return;
	const uint32_t i = (uint32_t)(item - holds->items);

	holds->file_is_outdated |= item->is_saved;
	REMOVE_AT(holds->items, holds->count, i);
}

void output_holds_set(struct output_holds *holds, struct attempt attempt,
		      const struct output_hold *hold, bool needs_saving, uint64_t now_us)
{
	if (hold->duration_s == 0) {
		end_hold(holds, attempt.job, hold->reader);
		return;
	}
	struct job_hold *item = find_or_add(holds, attempt.job, hold->reader);

	if (item == NULL)
		return;
	if (item->is_saved ? item->hold.duration_s != hold->duration_s : needs_saving)
		holds->file_is_outdated = true;
	item->is_saved |= needs_saving;
	item->attempt = attempt;
	item->hold = *hold;
	item->until_us = now_us + output_hold_duration_us(hold);
	holds->next_expiry_us = min_u64(holds->next_expiry_us, item->until_us);
}

const struct job_hold *output_holds_next(const struct output_holds *holds, struct id job,
					 const struct job_hold *previous)
{
	const uint32_t i =
		previous ? (uint32_t)(previous - holds->items) + 1 : find_index(holds, job, 0);

	if (i == holds->count || !id_equal(holds->items[i].attempt.job, job))
		return NULL;
	return &holds->items[i];
}

const struct job_hold *output_holds_find(const struct output_holds *holds, struct id job,
					 uint64_t reader)
{
	return find_hold(holds, job, reader);
}

bool output_hold_reaches(enum hold_reach reach, struct attempt read, struct attempt other)
{
	if (reach == HOLD_NO_OTHER || !id_equal(read.job, other.job))
		return false;
	if (reach == HOLD_RETRIES)
		return other.step == read.step && other.number > read.number;
	return other.step > read.step || other.number > read.number;
}

bool output_holds_cover(const struct output_holds *holds, struct attempt attempt)
{
	const struct job_hold *item = NULL;

	while ((item = output_holds_next(holds, attempt.job, item)) != NULL)
		if (item->attempt.number == 0 || attempt_equal(item->attempt, attempt) ||
		    output_hold_reaches(item->hold.reach, item->attempt, attempt))
			return true;
	return false;
}

void output_holds_expire(struct output_holds *holds, uint64_t now_us)
{
	uint32_t kept = 0;

	if (now_us < holds->next_expiry_us)
		return;
	holds->next_expiry_us = UINT64_MAX;
	for (uint32_t i = 0; i < holds->count; i++) {
		struct job_hold *item = &holds->items[i];

		if (item->until_us == 0)
			item->until_us = now_us + output_hold_duration_us(&item->hold);
		if (item->until_us <= now_us) {
			holds->file_is_outdated |= item->is_saved;
			continue;
		}
		holds->next_expiry_us = min_u64(holds->next_expiry_us, item->until_us);
		holds->items[kept++] = *item;
	}
	holds->count = kept;
}

uint64_t output_holds_deadline_us(const struct output_holds *holds)
{
	return holds->count > 0 ? holds->next_expiry_us : UINT64_MAX;
}

/* --- The file --- */

void output_holds_encode(const struct output_holds *holds, struct buffer *out)
{
	for (uint32_t i = 0; i < holds->count; i++) {
		const struct job_hold *item = &holds->items[i];
		uint8_t record[OUTPUT_HOLD_RECORD_SIZE];

		if (!item->is_saved)
			continue;
		memcpy(record, &item->attempt.job, sizeof(struct id));
		put_u64(record + sizeof(struct id), item->hold.reader);
		put_u32(record + sizeof(struct id) + 8, item->hold.duration_s);
		buffer_must_append(out, bytes_of(record, sizeof(record)));
	}
}

void output_holds_load(struct output_holds *holds, struct bytes file)
{
	for (size_t at = 0; at + OUTPUT_HOLD_RECORD_SIZE <= file.len;
	     at += OUTPUT_HOLD_RECORD_SIZE) {
		const uint8_t *record = file.data + at;
		struct id job;

		memcpy(&job, record, sizeof(job));
		struct job_hold *item = find_or_add(holds, job, get_u64(record + sizeof(job)));

		if (item == NULL)
			break;
		item->hold.duration_s = get_u32(record + sizeof(job) + 8);
		item->is_saved = true;
	}
	holds->next_expiry_us = 0;
}

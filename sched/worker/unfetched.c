/* Admission and release of unfetched result files. */
#include "sched/worker/unfetched.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/proto/held_results.h"

/* Shares of spool_max. The rest is left for output, so that clients can still read the latest, and
 * for the results of other owners. */
#define TOTAL_PERCENT 90u
#define OWNER_PERCENT 70u

void unfetched_release(struct spool *s, const struct unfetched_cursor *held, struct outbox *outbox)
{
	held->results->end = 0;
	outbox_put_lazy(outbox, spool_path(held->attempt, SPOOL_RELEASED_FILE).s, BYTES("\n"), 0);
	if (held->table_index > 0)
		return; /* it is in no queue yet */
	const uint32_t index = held->queue_index - 1;
	const struct retained_output output = *retained_outputs_at(&s->unfetched, index);

	retained_outputs_remove(&s->unfetched, index);
	retained_outputs_add(&s->preferred, &output);
}

/* Clients fetch only a step's last attempt, and only the last of the steps that share a
 * directory. */
static bool supersedes(const struct spool_entry *entry, struct attempt other,
		       struct unfetched_results results, uint64_t ended_wall_us)
{
	if (!id_equal(other.job, entry->attempt.job))
		return false;
	if (other.step == entry->attempt.step)
		return other.number < entry->attempt.number;
	return results.shared && entry->results.shared && ended_wall_us <= entry->ended_wall_us;
}

static void release_superseded(struct spool *s, const struct spool_entry *entry,
			       struct outbox *outbox)
{
	if (entry->attempt.number == 1 && !entry->results.shared)
		return;
	for (struct unfetched_cursor held = {0}; unfetched_next(s, &held);) {
		if (!supersedes(entry, held.attempt, *held.results, held.ended_wall_us))
			continue;
		unfetched_release(s, &held, outbox);
		held = (struct unfetched_cursor){0}; /* a release invalidates it */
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

void unfetched_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us)
{
	const struct retained_outputs *const lists[] = {&s->retained, &s->preferred, &s->unfetched};

	if (entry->ended_wall_us > wall_us)
		return; /* it ended before the clock was set back */
	for (uint32_t i = 0; i < s->count; i++)
		if (s->entries[i]->ended_wall_us > wall_us)
			move_behind(entry, s->entries[i]->attempt, s->entries[i]->ended_wall_us);
	for (size_t k = 0; k < sizeof(lists) / sizeof(*lists); k++)
		for (uint32_t i = retained_outputs_count(lists[k]); i-- > 0;) {
			const struct retained_output *other = retained_outputs_at(lists[k], i);

			if (other->ended_wall_us <= wall_us)
				break; /* they are sorted by it */
			move_behind(entry, other->attempt, other->ended_wall_us);
		}
}

uint32_t unfetched_hash_owner(const char *name)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
	return get_u32(hash);
}

struct usage {
	uint64_t bytes, own_bytes;
	uint32_t count, own_count;
};

static void add_usage(struct usage *usage, uint64_t bytes, bool is_own)
{
	usage->bytes += bytes;
	usage->count++;
	usage->own_bytes += is_own ? bytes : 0;
	usage->own_count += is_own;
}

/* The limit that `bytes` more for `owner` would exceed, or NULL. */
static const char *exceeded_limit(const struct spool *s, uint32_t owner, uint64_t bytes,
				  uint64_t spool_max)
{
	const uint64_t percent = spool_max ? spool_max / 100 : UINT64_MAX / 100;
	struct usage usage = {0};

	add_usage(&usage, bytes, true);
	for (struct unfetched_cursor held = {0}; unfetched_next(s, &held);)
		add_usage(&usage, held.disk_bytes, held.results->owner == owner);
	if (usage.own_count > UNFETCHED_PER_OWNER_MAX || usage.own_bytes > OWNER_PERCENT * percent)
		return "your share of spool_max";
	return usage.count > UNFETCHED_MAX || usage.bytes > TOTAL_PERCENT * percent ? "spool_max"
										    : NULL;
}

static void refuse(struct spool_entry *entry, uint64_t size, const char *limit,
		   const char *worker_name, struct outbox *outbox)
{
	entry->results_refused = true;
	if (entry->code == 0)
		entry->code = EXIT_RUN_FAILED;
	/* The director acts on some reasons, such as a drain. */
	if (entry->reason[0] == '\0')
		snprintf(entry->reason, sizeof(entry->reason),
			 "result files refused: no room in %.23s; see `witan node results %.44s`",
			 limit, worker_name);
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "result files refused: no room in spool_max: job=%s size=%s",
		   id_text(entry->attempt.job).s, text_size(size).s);
}

void unfetched_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		     uint64_t spool_max, const char *worker_name, struct outbox *outbox)
{
	const uint64_t size = results_archive_size(header);

	if (size == 0)
		return;
	const uint64_t changed_size = get_u64(header.data + RESULTS_CHANGED_OFFSET);

	release_superseded(s, entry, outbox);
	const char *limit =
		exceeded_limit(s, entry->results.owner, entry->disk_bytes + size, spool_max);

	if (limit && changed_size > 0) {
		refuse(entry, size, limit, worker_name, outbox);
		return;
	}
	entry->disk_bytes += size;
	/* The user still has the files that are as they were uploaded. */
	if (changed_size > 0 && changed_size <= size && !entry->lost)
		entry->results.end = RESULTS_HEADER_SIZE + changed_size;
}

bool unfetched_find(const struct spool *s, struct attempt attempt, struct unfetched_cursor *out)
{
	for (*out = (struct unfetched_cursor){0}; unfetched_next(s, out);)
		if (attempt_equal(out->attempt, attempt))
			return true;
	return false;
}

void unfetched_mark_read(struct spool *s, const struct output_request *request, size_t len,
			 struct outbox *outbox)
{
	const uint64_t offset = request->offset[STREAM_OUT];
	const bool is_plain_read =
		request->use == RESULTS_COPY && request->copy_wait == COPY_WAIT_NONE;
	struct unfetched_cursor held;

	if (is_plain_read || !unfetched_find(s, request->attempt, &held))
		return;
	struct unfetched_results *results = held.results;
	const bool is_fetched = request->use == RESULTS_FETCH && offset <= results->end &&
				offset + len >= results->end;

	results->was_sent |= is_fetched;
	if (request->use != RESULTS_FETCH) /* what a client knows may be out of date */
		results->copy_wait_ended = request->copy_wait == COPY_WAIT_ENDED;
	if (request->use == RESULTS_RELEASE ||
	    (is_fetched && request->copy_wait == COPY_WAIT_NONE) ||
	    (results->was_sent && results->copy_wait_ended))
		unfetched_release(s, &held, outbox);
}

void unfetched_keep(struct spool *s, struct attempt attempt, uint64_t end, uint64_t wall_us,
		    struct outbox *outbox)
{
	struct retained_outputs *const queues[] = {&s->unfetched, &s->preferred};
	struct spool_entry *entry = spool_find(s, attempt);

	outbox_remove_lazy(outbox, spool_path(attempt, SPOOL_RELEASED_FILE).s);
	if (entry && entry->results.end == 0)
		entry->results.end = end;
	for (size_t i = 0; !entry && i < sizeof(queues) / sizeof(*queues); i++) {
		const struct retained_output *found = retained_outputs_find(queues[i], attempt);

		if (!found)
			continue;
		struct retained_output output = *found;

		retained_outputs_remove(queues[i],
					(uint32_t)(found - retained_outputs_at(queues[i], 0)));
		output.ended_wall_us = wall_us;
		output.results.end = output.results.end > 0 ? output.results.end : end;
		retained_outputs_add(&s->unfetched, &output);
		return;
	}
}

void unfetched_release_oldest(struct spool *s, uint32_t count_max, struct outbox *outbox)
{
	for (uint32_t count = 0; count < count_max; count++) {
		struct unfetched_cursor oldest = {0};

		if (unfetched_next(s, &oldest))
			unfetched_release(s, &oldest, outbox);
	}
}

bool unfetched_next(const struct spool *s, struct unfetched_cursor *cursor)
{
	const uint32_t index = s->unfetched.first + cursor->queue_index;

	if (index < s->unfetched.end) {
		struct retained_output *output = &s->unfetched.items[index];

		cursor->queue_index++;
		cursor->attempt = output->attempt;
		cursor->ended_wall_us = output->ended_wall_us;
		cursor->disk_bytes = output->bytes;
		cursor->results = &output->results;
		return true;
	}
	while (cursor->table_index < s->count) {
		struct spool_entry *entry = s->entries[cursor->table_index++];

		if (entry->results.end == 0)
			continue;
		cursor->attempt = entry->attempt;
		cursor->ended_wall_us = entry->ended_wall_us;
		cursor->disk_bytes = entry->disk_bytes;
		cursor->results = &entry->results;
		return true;
	}
	return false;
}

uint64_t unfetched_list(const struct spool *s, struct buffer *jobs)
{
	uint64_t bytes = 0;

	for (struct unfetched_cursor held = {0}; unfetched_next(s, &held);) {
		bytes += held.disk_bytes;
		(void)!buffer_append(jobs, bytes_of(&held.attempt.job, sizeof(struct id)));
	}
	return bytes;
}

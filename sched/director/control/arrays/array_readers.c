/* Each ended element has a cost: the share of the limit that its output takes. A reader's marks tell how
 * the total has grown with the number of ends, and so what remains after the reader's position. */
#include "sched/director/control/arrays/array_readers.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/stamps.h"
#include "sched/director/control/txn.h"
#include "sched/shared/proto/exec/output_hold.h"

#define READERS_MAX     1024u /* further arrays do not wait */
#define MARKS_MAX       1024u
#define SILENT_AFTER_US (30 * SECOND_US) /* well above a round and a failover */
#define SILENCE_MAX_US  (OUTPUT_HOLD_MAX_S * SECOND_US)

#define COST_LIMIT      UINT64_C(1000000)
/* The limit is this part of a worker's spool_max, or of the number of outputs that it keeps. */
#define SPOOL_DIVISOR 4u
#define UNREAD_MAX    2500u

struct output_cost {
	uint64_t all;
	uint64_t unkept; /* of output that is not needed, and so could be lost */
};

struct reader_mark {
	uint32_t end_count;
	struct output_cost total_cost; /* of that many ends */
	uint64_t ended_us;             /* of the last of them */
};

struct array_reader {
	struct id array;
	uint64_t heard_us;
	uint32_t counted_ends;
	struct output_cost total_cost, taken_cost;
	uint32_t taken_ends;       /* that `taken_cost` covers */
	uint64_t taken_us;         /* the stamp of the last of them */
	uint64_t announced_cost;   /* the workers know that so much has been taken */
	struct reader_mark *marks; /* of the ends that have not been taken */
	uint32_t mark_count, mark_capacity;
};

struct array_readers_state {
	struct array_reader *readers;
	uint32_t count, capacity;
};

static struct array_state *find_array(const struct director *d, struct id job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	return entry ? job_index_as_array(&d->jobs, entry) : NULL;
}

static void set_waiting(struct director *d, struct array_state *array, bool awaits_reader)
{
	if (array->entry->awaits_reader == awaits_reader)
		return;
	array->entry->awaits_reader = awaits_reader;
	job_index_requeue_array(&d->jobs, array, array->served_us);
	array_index_mark_dirty(&d->jobs.arrays, array);
}

static void set_reader_state(struct director *d, struct array_state *array,
			     enum output_reader state)
{
	if (array->output_reader == state)
		return;
	array->output_reader = state;
	result_quota_job_changed(d, array->entry);
}

/* --- Costs --- */

/* Output that fits the record lasts as long as that, but the history drops failed elements early. */
static uint64_t cost_of(const struct director *d, const struct job *job)
{
	const uint64_t least = COST_LIMIT / UNREAD_MAX;

	if (job->out_size <= job->out_tail.len && job->err_size <= job->err_tail.len &&
	    job_spec_step_count(&job->spec) == 1)
		return job_succeeded(job) ? 0 : least;
	const struct worker_entry *worker = worker_table_find(&d->workers, job->worker);
	const uint64_t limit = worker ? worker->spool.max_bytes / SPOOL_DIVISOR : 0;
	const double size = (double)job->out_size + (double)job->err_size;

	if (limit == 0)
		return least;
	if (size >= (double)limit)
		return COST_LIMIT;
	return max_u64(least, (uint64_t)(size / (double)limit * (double)COST_LIMIT));
}

static void add_cost(const struct director *d, const struct job_entry *entry,
		     struct output_cost *total)
{
	struct job job;

	if (txn_read_job(d, entry, &job) != OK || job.attempt == 0)
		return;
	const uint64_t cost = cost_of(d, &job);
	const bool has_nothing_to_lose = job_succeeded(&job) && job.out_size + job.err_size == 0;

	total->all += cost;
	if (job.results.output_bytes == 0 && !has_nothing_to_lose)
		total->unkept += cost;
}

static bool is_far_behind(const struct array_reader *reader, enum output_reader state)
{
	if (state == OUTPUT_READER_SILENT)
		return reader->total_cost.unkept - reader->taken_cost.unkept >= COST_LIMIT;
	return reader->total_cost.all - reader->taken_cost.all >= COST_LIMIT;
}

/* Each list is in the order of the ends. Moves the cursor of the list with the latest. */
static const struct job_entry *take_latest(const struct job_entry *cursors[ELEMENT_OUTCOME_COUNT])
{
	uint32_t latest = 0;

	for (uint32_t i = 1; i < ELEMENT_OUTCOME_COUNT; i++)
		if (cursors[i] &&
		    (!cursors[latest] || cursors[i]->ended_us > cursors[latest]->ended_us))
			latest = i;
	const struct job_entry *entry = cursors[latest];

	if (entry)
		cursors[latest] = job_list_prev(entry);
	return entry;
}

static void add_mark(struct array_reader *reader, uint64_t ended_us)
{
	if (reader->mark_count == MARKS_MAX)
		reader->mark_count--;
	GROW(reader->marks, reader->mark_capacity, reader->mark_count + 1, 16);
	reader->marks[reader->mark_count++] =
		(struct reader_mark){reader->counted_ends, reader->total_cost, ended_us};
}

static uint32_t count_ends(const struct array_state *array)
{
	return array->progress.succeeded + array->progress.failed +
	       array_state_count_ended_records(array);
}

/* An end counts once it has committed, because only the record has its sizes. */
static void count_new_ends(const struct director *d, const struct array_state *array,
			   struct array_reader *reader)
{
	const struct job_entry *cursors[ELEMENT_OUTCOME_COUNT], *entry;
	uint32_t end_count = count_ends(array);
	const uint64_t old_cost = reader->total_cost.all;
	uint64_t ended_us = 0;

	for (uint32_t i = 0; i < ELEMENT_OUTCOME_COUNT && end_count > reader->counted_ends; i++) {
		cursors[i] = job_list_last(&array->ended[i]);
		for (; cursors[i] && !job_entry_is_committed(cursors[i]); end_count--)
			cursors[i] = job_list_prev(cursors[i]);
	}
	if (end_count <= reader->counted_ends)
		return;
	for (uint64_t left = min_u64(end_count - reader->counted_ends, UNREAD_MAX);
	     left > 0 && (entry = take_latest(cursors)); left--) {
		add_cost(d, entry, &reader->total_cost);
		ended_us = max_u64(ended_us, entry->ended_us);
	}
	reader->counted_ends = end_count;
	if (reader->total_cost.all > old_cost)
		add_mark(reader, ended_us);
}

static void drop_taken_marks(struct array_reader *reader, uint32_t taken_count)
{
	uint32_t passed = 0;

	while (passed < reader->mark_count && reader->marks[passed].end_count <= taken_count)
		passed++;
	if (passed == 0)
		return;
	const struct reader_mark last = reader->marks[passed - 1];

	reader->taken_cost = last.total_cost;
	reader->taken_ends = last.end_count;
	reader->taken_us = last.ended_us;
	reader->mark_count -= passed;
	memmove(reader->marks, reader->marks + passed, reader->mark_count * sizeof(*reader->marks));
}

/* A stamp from before a rewind would cover elements that have yet to end. It can be told from others only
 * until the clock has caught up, and the client may be silent for that long. */
static void forget_rewound_stamps(const struct director *d, struct array_reader *reader)
{
	const uint64_t last_us = txn_last_stamp(d);

	if (reader->taken_us > last_us)
		reader->taken_us = 0;
	for (uint32_t i = reader->mark_count; i > 0 && reader->marks[i - 1].ended_us > last_us; i--)
		reader->marks[i - 1].ended_us = 0;
}

/* --- Readers --- */

static struct array_reader *find_reader(const struct director *d, struct id array)
{
	for (uint32_t i = 0; i < d->array_readers->count; i++)
		if (id_equal(d->array_readers->readers[i].array, array))
			return &d->array_readers->readers[i];
	return NULL;
}

/* Every worker then asks about all its needed files, so this is not done in each round. */
static void announce_taken(struct director *d, const struct array_state *array,
			   struct array_reader *reader)
{
	if (reader->announced_cost == reader->taken_cost.all || array->last_output_us == 0)
		return;
	reader->announced_cost = reader->taken_cost.all;
	result_quota_job_changed(d, array->entry);
	result_retention_notify(d, array->job);
}

static void remove_reader(struct director *d, struct array_reader *reader)
{
	struct array_state *array = find_array(d, reader->array);

	if (array) {
		set_reader_state(d, array, OUTPUT_READER_NONE);
		set_waiting(d, array, false);
	}
	free(reader->marks);
	*reader = d->array_readers->readers[--d->array_readers->count];
}

void array_readers_remove(struct director *d, struct array_state *array)
{
	struct array_reader *reader = find_reader(d, array->job);

	if (!reader)
		return;
	announce_taken(d, array, reader);
	remove_reader(d, reader);
}

void array_readers_note_position(struct director *d, struct array_state *array,
				 uint32_t taken_count, bool has_missed)
{
	struct array_readers_state *state = d->array_readers;
	struct array_reader *reader = find_reader(d, array->job);

	if (!reader && state->count == READERS_MAX)
		return;
	if (!reader) {
		GROW(state->readers, state->capacity, state->count + 1, 8);
		reader = &state->readers[state->count++];
		*reader = (struct array_reader){
			.array = array->job,
			.counted_ends = (uint32_t)min_u64(taken_count, count_ends(array))};
	}
	set_reader_state(d, array, OUTPUT_READER_ACTIVE);
	reader->heard_us = d->now_us;
	forget_rewound_stamps(d, reader);
	drop_taken_marks(reader, taken_count);
	if (reader->taken_us == 0 || has_missed)
		return;
	/* Another client has come further than this one, and may have missed some. */
	if (taken_count < reader->taken_ends)
		return;
	array->taken_us = reader->taken_us;
	if (reader->taken_cost.all - reader->announced_cost >= COST_LIMIT / 2)
		announce_taken(d, array, reader);
}

/* After a retry there are fewer ends, which the marks no longer describe. */
static bool is_current(const struct director *d, const struct array_reader *reader,
		       const struct array_state *array)
{
	return array && !array->entry->ended && count_ends(array) >= reader->counted_ends &&
	       d->now_us < reader->heard_us + SILENCE_MAX_US;
}

static void array_readers_turn(struct director *d)
{
	for (uint32_t i = d->array_readers->count; i-- > 0;) {
		struct array_reader *reader = &d->array_readers->readers[i];
		struct array_state *array = find_array(d, reader->array);

		if (!is_current(d, reader, array)) {
			if (array)
				announce_taken(d, array, reader);
			remove_reader(d, reader);
			continue;
		}
		forget_rewound_stamps(d, reader);
		count_new_ends(d, array, reader);
		if (d->now_us >= reader->heard_us + SILENT_AFTER_US) {
			set_reader_state(d, array, OUTPUT_READER_SILENT);
			announce_taken(d, array, reader);
		}
		set_waiting(d, array, is_far_behind(reader, array->output_reader));
	}
}

static uint64_t array_readers_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < d->array_readers->count; i++) {
		const struct array_reader *reader = &d->array_readers->readers[i];
		const struct array_state *array = find_array(d, reader->array);
		const bool is_active = array && array->output_reader == OUTPUT_READER_ACTIVE;

		deadline_us = min_u64(deadline_us, reader->heard_us + (is_active ? SILENT_AFTER_US
										 : SILENCE_MAX_US));
	}
	return deadline_us;
}

static void array_readers_stop(struct director *d)
{
	while (d->array_readers->count > 0)
		remove_reader(d, &d->array_readers->readers[0]);
}

static void array_readers_fini(struct director *d)
{
	for (uint32_t i = 0; i < d->array_readers->count; i++)
		free(d->array_readers->readers[i].marks);
	free(d->array_readers->readers);
}

const struct director_module array_readers_module = {
	.state = MODULE_STATE(array_readers),
	.close = array_readers_fini,
	.stop = array_readers_stop,
	.turn = array_readers_turn,
	.deadline_us = array_readers_deadline_us,
};

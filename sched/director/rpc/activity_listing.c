/* RPC_ACTIVITY: the reservations of the plan, and the attempts in the jobs' records. */
#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/reservations.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/job_attempts.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/activity_columns.h"
#include "sched/shared/auth/owner.h"

/* The work for one page, in index entries examined. Reading a record costs more, and more again if
 * it is large. */
#define PAGE_BUDGET    32768u
#define RECORD_COST    8u
#define BYTES_PER_COST 256u

/* --- Rows --- */

struct activity_row {
	const struct director *d;
	const struct job *job;
	enum activity_state state;
	struct past_attempt attempt; /* until it has ended, ended_us is the expected end, or 0 */
};

static struct listing_cell name_cell(struct buffer *scratch, const struct job *job)
{
	struct listing_cell name = job_rows_name(scratch, job);

	if (name.text.len <= NAME_MAX_LEN)
		return name;
	name.text.len = NAME_MAX_LEN;
	while (name.text.len > 0 && (name.text.data[name.text.len] & 0xc0) == 0x80)
		name.text.len--; /* to the start of a UTF-8 character */
	return name;
}

static struct listing_cell owner_cell(struct buffer *scratch, const struct activity_row *row)
{
	const struct owner owner = OWNER_OF(row->d->map, row->job);

	return cell_text(scratch, owner_text(row->d->map, &owner).s);
}

/* 0 if the worker has not reported a total. */
static uint64_t percent_of(uint64_t amount, uint64_t total)
{
	return total == 0 ? 0 : (uint64_t)(100 * (double)MIN(amount, total) / (double)total + 0.5);
}

static uint64_t largest_percent(const struct job_size *size, const struct resources *capacity)
{
	uint64_t largest = max_u64(percent_of((uint64_t)size->cpu_percent, capacity->cpu_percent),
				   percent_of((uint64_t)size->memory, capacity->memory));

	for (uint32_t i = 0; size->named && i < size->named->count; i++) {
		const struct resource *wanted = &size->named->items[i];
		const struct resource *offered = resource_set_find(&capacity->named, wanted->name);

		if (offered)
			largest = max_u64(largest, percent_of(wanted->count, offered->count));
	}
	return largest;
}

/* A gang has a row for each task once it has started, and until then one for each worker. */
static struct listing_cell share_cell(const struct activity_row *row)
{
	const struct worker_entry *worker =
		worker_table_find(&row->d->workers, row->attempt.worker);
	struct resource_set named, named_per_node;

	if (!worker)
		return cell_nil();
	const struct job_size task = job_size_of_whole(&row->job->spec, &named);
	const struct job_size node = job_size_per_node(&task, &named_per_node);
	const uint64_t percent = job_size_runs_alone(&node, &worker->capacity)
					 ? 100
					 : largest_percent(&node, &worker->capacity);
	const bool is_task = row->state != ACTIVITY_RESERVED && task.tasks_per_node > 0;

	return cell_number(is_task ? percent / task.tasks_per_node : percent);
}

static struct listing_cell activity_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct activity_row *row = data;
	const struct past_attempt *attempt = &row->attempt;

	switch ((enum activity_column)column) {
	case ACTIVITY_COLUMN_STATE:
		return cell_text(scratch, activity_state_names[row->state]);
	case ACTIVITY_COLUMN_JOB:
		return cell_id(scratch, row->job->id);
	case ACTIVITY_COLUMN_NAME:
		return name_cell(scratch, row->job);
	case ACTIVITY_COLUMN_INDEX:
		return cell_if(job_is_element(row->job), cell_number(row->job->array_index));
	case ACTIVITY_COLUMN_OWNER:
		return owner_cell(scratch, row);
	case ACTIVITY_COLUMN_WORKER:
		return job_rows_worker(scratch, row->d, attempt->worker);
	case ACTIVITY_COLUMN_WORKER_ID:
		return cell_id(scratch, attempt->worker);
	case ACTIVITY_COLUMN_ATTEMPT:
		return cell_if(row->state != ACTIVITY_RESERVED, cell_number(attempt->number));
	case ACTIVITY_COLUMN_STEP:
		return cell_if(row->state != ACTIVITY_RESERVED, cell_number(attempt->step + 1));
	case ACTIVITY_COLUMN_START:
		return cell_time(attempt->started_us);
	case ACTIVITY_COLUMN_END:
		return cell_time(attempt->ended_us);
	case ACTIVITY_COLUMN_CAUSE:
		return cell_if(row->state == ACTIVITY_ENDED,
			       cell_text(scratch, attempt_cause_names[attempt->cause]));
	case ACTIVITY_COLUMN_SHARE:
		return share_cell(row);
	}
	return cell_nil();
}

/* 0 if there is no duration, or if the end is too far away for a date. */
static uint64_t end_after_us(uint64_t start_us, uint64_t duration_ms)
{
	const uint64_t century_ms = UINT64_C(100) * 365 * 86400 * 1000;

	return duration_ms > 0 && duration_ms < century_ms ? start_us + 1000 * duration_ms : 0;
}

/* --- Pages --- */

/* Numbers are big-endian. The job's part is inverted, so that the newest job has the lowest key. It
 * is zero for reservations. */
struct __attribute__((packed)) activity_key {
	uint8_t state;
	uint64_t submitted_us;
	struct id job;
	uint32_t position; /* in the job's attempts, or in the plan */
};

struct scan {
	struct director *d;
	struct listing_page page;
	struct activity_key cursor;
	size_t cost;
};

static struct id invert_id(struct id id)
{
	for (size_t i = 0; i < sizeof(id.b); i++)
		id.b[i] ^= 0xff;
	return id;
}

static struct activity_key key_of(enum activity_state state, const struct job_entry *entry,
				  uint32_t position)
{
	return (struct activity_key){.state = (uint8_t)state,
				     .submitted_us = htobe64(~entry->submitted_us),
				     .job = invert_id(entry->id),
				     .position = htobe32(position)};
}

static void offer(struct scan *scan, struct activity_key key, const struct activity_row *row)
{
	if (listing_page_offer(&scan->page, bytes_of(&key, sizeof(key))))
		listing_add_row(&scan->page.listing, activity_cell, row);
}

static bool read_job(struct scan *scan, const struct job_entry *entry, struct job *job)
{
	if (entry->pending_submit || txn_read_job(scan->d, entry, job) != OK)
		return false;
	scan->cost += RECORD_COST + job_spec_size(&job->spec) / BYTES_PER_COST;
	return true;
}

/* The list can be older than the job's start or end. */
static bool is_waiting(const struct job_entry *entry)
{
	return entry && !entry->ended && !entry->worker;
}

static void add_reservation(struct scan *scan, uint32_t position)
{
	const struct listed_reservation *reservation = reservations_at(scan->d, position);
	const struct job_entry *entry = job_index_find(&scan->d->jobs, reservation->job);
	struct job job;
	const struct activity_row row = {
		.d = scan->d,
		.job = &job,
		.state = ACTIVITY_RESERVED,
		.attempt = {.worker = reservation->worker,
			    .started_us = reservation->start_us,
			    .ended_us =
				    end_after_us(reservation->start_us, reservation->duration_ms)}};

	if (is_waiting(entry) && read_job(scan, entry, &job))
		offer(scan, (struct activity_key){.position = htobe32(position)}, &row);
}

static void add_reservations(struct scan *scan)
{
	for (uint32_t i = be32toh(scan->cursor.position);
	     reservations_at(scan->d, i) && !listing_page_has_ended(&scan->page); i++)
		add_reservation(scan, i);
}

static void add_running(struct scan *scan, const struct job_entry *entry)
{
	struct job job;
	struct activity_row row = {.d = scan->d, .job = &job, .state = ACTIVITY_RUNNING};
	struct past_attempt *attempt = &row.attempt;
	uint32_t position = 0;

	if ((!entry->worker && !entry->next_step) || !read_job(scan, entry, &job))
		return;
	for (const struct job_entry *step = entry; step; step = step->next_step, position++) {
		if (!job_attempts_running(step, &job, attempt))
			continue;
		const uint64_t step_ms = job_spec_step(&job.spec, attempt->step).timeout_ms;

		attempt->ended_us =
			end_after_us(attempt->started_us, step_ms ? step_ms : job.spec.timeout_ms);
		offer(scan, key_of(ACTIVITY_RUNNING, entry, position), &row);
	}
}

static void add_ended(struct scan *scan, const struct job_entry *entry)
{
	const uint64_t since_us = scan->page.query.since_us;
	struct past_attempt past[ATTEMPT_HISTORY_MAX + STEPS_MAX];
	struct job job;

	if (entry->attempt == 0 || (entry->ended && entry->ended_us < since_us) ||
	    !read_job(scan, entry, &job))
		return;
	uint32_t count = job_attempts_ended(&job, past);

	if (count == ATTEMPT_HISTORY_MAX)
		count += job_attempts_dropped(&job, past, past + count);
	for (uint32_t i = 0; i < count; i++)
		if (past[i].ended_us >= since_us)
			offer(scan, key_of(ACTIVITY_ENDED, entry, i),
			      &(struct activity_row){scan->d, &job, ACTIVITY_ENDED, past[i]});
}

/* The number of slots of the job order that remain, including that of the cursor's job. */
static uint32_t count_remaining(const struct scan *scan, enum activity_state state)
{
	const struct job_order *order = &scan->d->jobs.order;

	if (scan->cursor.state != state)
		return scan->cursor.state < state ? order->count : 0;
	const uint32_t rank = job_order_rank(order, ~be64toh(scan->cursor.submitted_us),
					     invert_id(scan->cursor.job));

	return MIN(rank + 1, order->count);
}

/* Returns how many of the `remaining` slots are left after the blocks that have no rows. */
static uint32_t skip_blocks(struct scan *scan, enum activity_state state, uint32_t remaining)
{
	const uint64_t since_us =
		state == ACTIVITY_RUNNING ? UINT64_MAX : scan->page.query.since_us;

	while (remaining > 0 && remaining % JOB_ORDER_BLOCK == 0 && scan->cost < PAGE_BUDGET &&
	       job_order_block_active_us(&scan->d->jobs.order, remaining / JOB_ORDER_BLOCK - 1,
					 &scan->cost) < since_us)
		remaining -= JOB_ORDER_BLOCK;
	return remaining;
}

static void add_attempts(struct scan *scan, enum activity_state state)
{
	struct listing_page *page = &scan->page;

	for (uint32_t i = skip_blocks(scan, state, count_remaining(scan, state));
	     i > 0 && !listing_page_has_ended(page); i = skip_blocks(scan, state, i - 1)) {
		const struct job_entry *entry = scan->d->jobs.order.slots[i - 1].entry;

		if (!entry)
			continue;
		const struct activity_key last = key_of(state, entry, UINT32_MAX);

		if (memcmp(&last, &scan->cursor, sizeof(last)) <= 0)
			continue;
		if (state == ACTIVITY_RUNNING)
			add_running(scan, entry);
		else
			add_ended(scan, entry);
		if (++scan->cost >= PAGE_BUDGET && !listing_page_has_ended(page)) {
			listing_page_skip(page, bytes_of(&last, sizeof(last)));
			listing_page_end(page);
		}
	}
}

void rpc_list_activity(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct scan scan = {.d = d};

	if (!rpc_page_begin(d, &scan.page, request, &activity_view, reply))
		return;
	const struct bytes cursor = listing_page_key(&scan.page);

	if (cursor.len != 0 && cursor.len != sizeof(scan.cursor)) {
		listing_fini(&scan.page.listing);
		reply_refuse(d, reply, EXIT_USAGE, "invalid cursor: it has the wrong length");
		return;
	}
	memcpy(&scan.cursor, cursor.data, cursor.len);
	scan.page.row_limit = MIN(scan.page.row_limit, JOB_LISTING_ROWS_MAX);
	if (cursor.len == 0)
		reservations_refresh(d);
	if (scan.cursor.state == ACTIVITY_RESERVED)
		add_reservations(&scan);
	add_attempts(&scan, ACTIVITY_RUNNING);
	add_attempts(&scan, ACTIVITY_ENDED);
	reply_listing(d, reply, &scan.page.listing);
}

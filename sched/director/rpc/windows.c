/* Request handlers for maintenance windows. */
#include "sched/shared/api/windows.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/windows.h"
#include "sched/director/model/audit.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/file/service.h"

/* A text names so many of a window's workers. */
#define NAMED_WORKERS_MAX 4u
#define WORKERS_TEXT_MAX  (NAMED_WORKERS_MAX * (NAME_MAX_LEN + 1) + 32)

/* Such as "all", or "w1,w2,w3,w4 and 6 more". Returns `out`. */
static const char *workers_text(const struct window_record *record, char out[WORKERS_TEXT_MAX])
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, record->workers);

	snprintf(out, WORKERS_TEXT_MAX, "%s", count == 0 ? "all" : "");
	for (uint32_t i = 0; i < count && i < NAMED_WORKERS_MAX; i++) {
		const struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		text_append(out, WORKERS_TEXT_MAX, "%s%.*s", i ? "," : "", BYTES_ARG(name));
	}
	if (count > NAMED_WORKERS_MAX)
		text_append(out, WORKERS_TEXT_MAX, " and %u more", count - NAMED_WORKERS_MAX);
	return out;
}

/* Returns NULL after a refusal. */
static const struct window *find_window(struct director *d, char *name,
					const struct reply_target *reply)
{
	const struct window *window = window_table_find(&d->window_table, name);

	text_sanitize(name, false);
	if (!window)
		reply_not_found(d, reply,
				"there is no window %s, or it is over: see `witan window list`",
				name);
	return window;
}

/* --- Changes --- */

static bool is_worker_name(const struct director *d, struct bytes name)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (bytes_equal(bytes_str(d->workers.entries[i]->name), name))
			return true;
	return false;
}

/* With a mistyped name, jobs would run during the maintenance. Returns false after a refusal. */
static bool check_names(struct director *d, const struct window_record *record,
			const struct window *current, const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, record->workers); left > 0; left--) {
		const struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		if ((current && window_lists(current, name)) || is_worker_name(d, name))
			continue;
		snprintf(reason, sizeof(reason), "no worker is called %.*s: see `witan workers`",
			 BYTES_ARG(name));
		text_sanitize(reason, false);
		reply_refuse(d, reply, EXIT_USAGE, reason);
		return false;
	}
	return true;
}

/* `current` is NULL for a new window. */
static void put_window(struct director *d, const struct window_request *args,
		       const struct window *current, const struct reply_target *reply)
{
	struct window_record record = current ? current->record : (struct window_record){0};
	const char *error = window_request_apply(args, d->wall_us, &record);
	char text[AUDIT_TEXT_MAX] = "", workers[WORKERS_TEXT_MAX];

	if (error) {
		reply_refuse(d, reply, EXIT_USAGE, error);
		return;
	}
	if (!check_names(d, &record, current, reply))
		return;
	struct pending_batch *batch = windows_stage(d, args->name, &record);

	text_append(text, sizeof(text), "%s from=%s until=%s workers=%s%s%s", args->name,
		    text_time(record.start_us).s, text_time(record.end_us).s,
		    workers_text(&record, workers), record.reason[0] ? " reason=" : "",
		    record.reason);
	text_sanitize(text, false); /* it may have been cut within a character */
	txn_audit(d, batch, reply, current ? "window set" : "window add", text);
	reply_ok_on_commit(batch, reply);
}

static void add_window(struct director *d, const struct window_request *args,
		       const struct reply_target *reply)
{
	if (!service_name_is_valid(args->name))
		reply_refuse(
			d, reply, EXIT_USAGE,
			"the name of a window has letters, digits, `.`, `_` and `-`, and starts "
			"with a letter or digit");
	else if (window_table_find(&d->window_table, args->name))
		reply_conflict(d, reply,
			       "a window has this name already: change it with `witan window set`");
	else if (d->window_table.count == WINDOWS_MAX)
		reply_conflict(d, reply, "there are 64 windows already: cancel one first");
	else
		put_window(d, args, NULL, reply);
}

static void cancel_window(struct director *d, const char *name, const struct reply_target *reply)
{
	struct pending_batch *batch = windows_stage(d, name, NULL);

	txn_audit(d, batch, reply, "window cancel", name);
	reply_ok_on_commit(batch, reply);
}

void rpc_handle_window_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply)
{
	struct window_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, window_request_decode, &args))
		return;
	const char *refusal = failover_check_writable(d);

	if (!refusal && windows_are_changing(d))
		refusal = "another change of a window is being committed; try again";
	if (refusal) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, refusal);
		return;
	}
	if (args.action == WINDOW_ACTION_ADD) {
		add_window(d, &args, reply);
		return;
	}
	const struct window *current = find_window(d, args.name, reply);

	if (current && args.action == WINDOW_ACTION_SET)
		put_window(d, &args, current, reply);
	else if (current)
		cancel_window(d, args.name, reply);
}

/* --- The listing of windows --- */

struct window_row {
	const struct director *d;
	const struct window *window;
};

static uint32_t count_jobs(const struct window_row *row)
{
	const struct window_jobs jobs = windows_list_jobs(row->d, row->window);

	free(jobs.items);
	return jobs.job_count;
}

static struct listing_cell window_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct window_row *row = data;
	const struct window *window = row->window;
	char workers[WORKERS_TEXT_MAX];

	switch ((enum window_column)column) {
	case WINDOW_NAME:
		return cell_text(scratch, window->name);
	case WINDOW_STATE:
		return cell_text(scratch, window_is_active(window, row->d->window_table.now_ms)
						  ? "active"
						  : "scheduled");
	case WINDOW_START:
		return cell_time(window->record.start_us);
	case WINDOW_END:
		return cell_time(window->record.end_us);
	case WINDOW_WORKERS_TEXT:
		return cell_text(scratch, workers_text(&window->record, workers));
	case WINDOW_JOBS:
		return cell_number(count_jobs(row));
	case WINDOW_REASON:
		return cell_optional_text(scratch, window->record.reason);
	case WINDOW_ALL:
		return cell_bool(window->name_count == 0);
	case WINDOW_WORKERS:
		return cell_strings(scratch, window->record.workers);
	}
	return cell_nil();
}

void rpc_list_windows(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	const struct window_table *table = &d->window_table;
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &window_view, reply))
		return;
	for (uint32_t i = 0; i < table->count; i++) {
		const struct window *window = table->items[i];
		const uint64_t start = htobe64(window->record.start_us);
		const size_t name_len = strlen(window->name);
		uint8_t key[sizeof(start) + NAME_MAX_LEN];

		static_assert(sizeof(key) <= LISTING_KEY_MAX, "the key fits a cursor");
		memcpy(key, &start, sizeof(start));
		memcpy(key + sizeof(start), window->name, name_len);
		if (window->end_ms > table->now_ms &&
		    listing_page_offer(&page, bytes_of(key, sizeof(start) + name_len)))
			listing_add_row(&page.listing, window_cell,
					&(struct window_row){d, window});
	}
	reply_listing(d, reply, &page.listing);
}

/* --- The listing of a window's jobs --- */

struct job_row {
	const struct director *d;
	const struct window_job *item;
	struct job job;
};

static struct listing_cell job_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct job_row *row = data;
	const struct owner owner = OWNER_OF(row->d->map, &row->job);
	char name[NAME_MAX_LEN + 1];

	switch ((enum window_job_column)column) {
	case WINDOW_JOB_ID:
		return cell_id(scratch, row->item->job);
	case WINDOW_JOB_NAME:
		return cell_optional_text(scratch, row->job.spec.name);
	case WINDOW_JOB_OWNER:
		return cell_text(scratch, owner_text(row->d->map, &owner).s);
	case WINDOW_JOB_WORKER:
		return cell_text(scratch, worker_entry_name(row->item->worker, name));
	case WINDOW_JOB_STATE:
		return cell_text(scratch, job_state_name(row->item->entry->state));
	case WINDOW_JOB_TIMEOUT:
		return cell_time(1000 * (uint64_t)row->item->timeout_ms);
	}
	return cell_nil();
}

void rpc_list_window_jobs(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct listing_page page;
	struct window_name args;

	if (!DECODE_OR_REFUSE(d, request, reply, window_name_decode, &args))
		return;
	const struct window *window = find_window(d, args.name, reply);

	if (!window || !rpc_page_begin(d, &page, request, &window_job_view, reply))
		return;
	const struct window_jobs jobs = windows_list_jobs(d, window);

	for (uint32_t i = 0; i < jobs.count && !listing_page_has_ended(&page); i++) {
		struct job_row row = {.d = d, .item = &jobs.items[i]};
		const struct id key[] = {row.item->job, row.item->worker->id};

		if (listing_page_offer(&page, bytes_of(key, sizeof(key))) &&
		    txn_read_job(d, row.item->entry, &row.job) == OK)
			listing_add_row(&page.listing, job_cell, &row);
	}
	free(jobs.items);
	reply_listing(d, reply, &page.listing);
}

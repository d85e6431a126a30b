/* Request handler for the usage totals. */
#include "sched/shared/api/usage.h"

#include <sodium.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"

#define DAY_US (USAGE_DAY_MS * 1000)

struct report {
	const struct kv *map;
	struct listing_page *page;
	uint32_t by, first_day, end_day;
	struct owner_text owner; /* the filter; may be empty */
	struct kv *owner_texts;  /* by stored key */
	struct kv *sums;         /* by page key */
	struct usage_key bound;  /* rows after this one cannot be on the page; empty if unknown */
	size_t next_bound_count; /* of `sums`, at which `bound` is lowered */

	/* Among the rows in the period. */
	bool has_months;
	uint32_t cut_month;   /* a month that lies only partly in the period, or 0 */
	uint32_t too_old_end; /* the end of the last row that a filter cannot judge, or 0 */
};

/* A stored key may stand for another owner by now, since a login can be linked to an account. */
static struct owner_text current_owner(struct report *report, const char *key)
{
	struct owner_text text = {0};
	struct owner owner;
	struct bytes cached;

	if (!key[0])
		return text;
	if (kv_get(report->owner_texts, bytes_str(key), &cached) == OK) {
		memcpy(&text, cached.data, sizeof(text));
		return text;
	}
	if (owner_parse(report->map, key, &owner))
		text = owner_text(report->map, &owner);
	else
		snprintf(text.s, sizeof(text.s), "%s", key);
	must_ok(kv_put(report->owner_texts, bytes_str(key), bytes_of(&text, sizeof(text))));
	return text;
}

/* Sorts by day, owner and worker. Where that is too long for a cursor, it ends in a hash. */
static struct usage_key page_key(const struct usage_row *row)
{
	const uint32_t day = htobe32(row->day);
	const uint8_t is_day = usage_row_days(row) == 1;
	uint8_t hash[crypto_generichash_BYTES_MIN];
	struct usage_key key = {0};

	usage_key_append(&key, bytes_of(&day, sizeof(day)));
	usage_key_append(&key, bytes_of(&is_day, 1));
	usage_key_append(&key, bytes_of(row->owner, strlen(row->owner) + 1));
	usage_key_append(&key, bytes_str(row->worker));
	if (key.len >= LISTING_KEY_MAX) {
		crypto_generichash(hash, sizeof(hash), key.data, key.len, NULL, 0);
		key.len = LISTING_KEY_MAX - sizeof(hash);
		usage_key_append(&key, bytes_of(hash, sizeof(hash)));
	}
	return key;
}

/* One row more than a page is enough to tell that another page follows. */
static void lower_bound(struct report *report)
{
	struct bytes key = {0};
	struct usage_row row;

	for (uint32_t i = 0; i <= JOB_LISTING_ROWS_MAX; i++)
		(void)usage_sums_next(report->sums, &key, &row);
	report->bound.len = 0;
	usage_key_append(&report->bound, key);
	report->next_bound_count += JOB_LISTING_ROWS_MAX;
}

static bool passes_filters(struct report *report, const struct usage_row *row)
{
	const char *worker = report->page->query.worker;
	const uint32_t end_day = row->day + usage_row_days(row);

	if (report->owner.s[0] && row->owner[0] && strcmp(row->owner, report->owner.s) != 0)
		return false;
	if (row->day < report->first_day || end_day > report->end_day)
		report->cut_month = row->day;
	if ((worker[0] && !row->worker[0]) || (report->owner.s[0] && !row->owner[0]))
		report->too_old_end = MAX(report->too_old_end, end_day);
	return !worker[0] || strcmp(row->worker, worker) == 0;
}

static void add_row(void *context, const struct usage_row *stored)
{
	struct report *report = context;
	struct usage_row row = *stored;

	if (report->owner.s[0] || (report->by & USAGE_BY_OWNER))
		memcpy(row.owner, current_owner(report, stored->owner).s, sizeof(row.owner));
	if (!passes_filters(report, &row))
		return;
	if (!(report->by & USAGE_BY_DAY)) {
		row.tier = USAGE_DETAIL;
		row.day = 0;
	}
	if (!(report->by & USAGE_BY_OWNER))
		row.owner[0] = '\0';
	if (!(report->by & USAGE_BY_WORKER))
		row.worker[0] = '\0';
	report->has_months |= usage_row_days(&row) > 1;
	const struct usage_key key = page_key(&row);
	const struct bytes position = usage_key_bytes(&key);

	if (bytes_cmp(position, listing_page_key(report->page)) <= 0 ||
	    (report->bound.len > 0 && bytes_cmp(position, usage_key_bytes(&report->bound)) > 0))
		return;
	usage_sums_add(&report->sums, position, &row);
	if (kv_count(report->sums) == report->next_bound_count)
		lower_bound(report);
}

static struct listing_cell hours(uint64_t amount, double units_per_ms)
{
	const double millionths = (double)amount / units_per_ms / 3.6;

	return (struct listing_cell){.kind = CELL_DECIMAL, .number = (uint64_t)(millionths + 0.5)};
}

static struct listing_cell usage_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct usage_row *row = data;
	const struct usage_totals *totals = &row->totals;

	switch ((enum usage_column)column) {
	case USAGE_DAY:
		return cell_if(row->day != 0, (struct listing_cell){.kind = CELL_DATE,
								    .number = row->day * DAY_US});
	case USAGE_DAYS:
		return cell_if(row->day != 0, cell_number(usage_row_days(row)));
	case USAGE_OWNER:
		return cell_optional_text(scratch, row->owner);
	case USAGE_WORKER:
		return cell_optional_text(scratch, row->worker);
	case USAGE_JOBS:
		return cell_number(totals->jobs);
	case USAGE_ATTEMPTS:
		return cell_number(totals->attempts);
	case USAGE_WAIT_H:
		return hours(totals->wait_ms, 1);
	case USAGE_RUN_H:
		return hours(totals->run_ms, 1);
	case USAGE_RESERVED_CPU_H:
		return hours(totals->cpu_reserved_percent_ms, 100);
	case USAGE_USED_CPU_H:
		return hours(totals->cpu_used_us, 1000);
	case USAGE_RESERVED_GIB_H:
		return hours(totals->memory_reserved_mib_ms, 1024);
	case USAGE_USED_GIB_H:
		return hours(totals->memory_used_mib_ms, 1024);
	case USAGE_RESERVED_GPU_H:
		return hours(totals->gpu_reserved_ms, 1);
	case USAGE_WAIT_MS:
		return cell_number(totals->wait_ms);
	case USAGE_RUN_MS:
		return cell_number(totals->run_ms);
	case USAGE_RESERVED_CPU_MS:
		return cell_number(totals->cpu_reserved_percent_ms / 100);
	case USAGE_USED_CPU_MS:
		return cell_number(totals->cpu_used_us / 1000);
	case USAGE_RESERVED_MIB_S:
		return cell_number(totals->memory_reserved_mib_ms / 1000);
	case USAGE_USED_MIB_S:
		return cell_number(totals->memory_used_mib_ms / 1000);
	case USAGE_RESERVED_GPU_MS:
		return cell_number(totals->gpu_reserved_ms);
	case USAGE_COLUMN_COUNT:
		break;
	}
	return cell_nil();
}

/* Only the columns that the rows are grouped by are printed. */
static void reply_rows(struct director *d, struct report *report, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct column columns[USAGE_COLUMN_COUNT];
	const struct column_view view = {VIEW_OF(columns)};
	struct listing_page *page = report->page;
	struct bytes key = {0};
	struct usage_row row;

	memcpy(columns, usage_columns, sizeof(columns));
	if (!(report->by & USAGE_BY_DAY))
		columns[USAGE_DAY].places = columns[USAGE_DAYS].places = IN_CLIENT;
	else if (!report->has_months)
		columns[USAGE_DAYS].places = IN_WIDE;
	if (!(report->by & USAGE_BY_OWNER))
		columns[USAGE_OWNER].places = IN_CLIENT;
	if (!(report->by & USAGE_BY_WORKER))
		columns[USAGE_WORKER].places = IN_CLIENT;
	listing_fini(&page->listing);
	listing_init_view(&page->listing, &view, request, FRAME_MAX / 2);
	page->listing.paged = true;
	page->row_limit = MIN(page->row_limit, JOB_LISTING_ROWS_MAX);
	while (usage_sums_next(report->sums, &key, &row) && listing_page_offer(page, key))
		listing_add_row(&page->listing, usage_cell, &row);
	reply_listing(d, reply, &page->listing);
}

/* A total that may be wrong is refused. Returns NULL, or an error message. */
static const char *sum_period(struct report *report, char reason[REASON_TEXT_MAX])
{
	const struct listing_query *query = &report->page->query;

	report->first_day = (uint32_t)(query->since_us / DAY_US);
	report->end_day =
		query->until_us ? (uint32_t)((query->until_us - 1) / DAY_US + 1) : UINT32_MAX;
	usage_ledger_scan(report->map, report->first_day, report->end_day, add_row, report);
	if (report->too_old_end)
		snprintf(reason, REASON_TEXT_MAX,
			 "cannot apply the filter: older usage is only kept as larger totals; "
			 "select the days since %.10s",
			 text_time(report->too_old_end * DAY_US).s);
	else if (report->cut_month)
		snprintf(reason, REASON_TEXT_MAX,
			 "cannot select part of %.7s: it is only kept as monthly totals; begin and "
			 "end the period on the first of a month",
			 text_time(report->cut_month * DAY_US).s);
	return report->too_old_end || report->cut_month ? reason : NULL;
}

/* Without groups there is always one row. */
static void add_total(struct report *report, struct usage_totals totals)
{
	const struct usage_row row = {.totals = totals};
	const struct usage_key key = page_key(&row);

	usage_sums_add(&report->sums, usage_key_bytes(&key), &row);
}

static const char *sum_array(struct report *report, const struct director *d,
			     const struct job_entry *array)
{
	const struct listing_query *query = &report->page->query;

	if (!job_index_as_array(&d->jobs, array))
		return "cannot show the job's totals: it is not an array";
	if (report->by || report->owner.s[0] || query->worker[0] || query->since_us ||
	    query->until_us)
		return "an array has one total, which cannot be grouped or filtered";
	add_total(report, usage_ledger_array_totals(d->map, array->id));
	return NULL;
}

void rpc_handle_usage(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	const struct job_entry *array = NULL;
	char reason[REASON_TEXT_MAX];
	struct usage_request args;
	struct listing_page page;
	struct owner owner;
	const char *error = NULL;

	if (usage_request_decode(request->arguments, &args) != OK)
		error = ERROR_MALFORMED_REQUEST;
	else if (args.owner[0] && !owner_parse(d->map, args.owner, &owner))
		error = "invalid owner: " OWNER_RULE;
	if (error) {
		reply_refuse(d, reply, EXIT_USAGE, error);
		return;
	}
	if (!rpc_page_begin(d, &page, request, &usage_view, reply))
		return;
	if (page.query.array[0] && !(array = job_lookup(d, page.query.array, reply))) {
		listing_fini(&page.listing);
		return;
	}
	struct report report = {.map = d->map,
				.page = &page,
				.by = args.by,
				.owner_texts = kv_open(STATE_MAX),
				.next_bound_count = (size_t)2 * JOB_LISTING_ROWS_MAX};

	if (args.owner[0])
		report.owner = owner_text(d->map, &owner);
	if (args.by == 0)
		add_total(&report, (struct usage_totals){0});
	error = array ? sum_array(&report, d, array) : sum_period(&report, reason);
	if (error) {
		listing_fini(&page.listing);
		reply_refuse(d, reply, EXIT_USAGE, error);
	} else {
		reply_rows(d, &report, request, reply);
	}
	kv_close(report.owner_texts);
	kv_close(report.sums);
}

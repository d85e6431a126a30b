/* The listings of calendar entries. */
#include "sched/director/rpc/calendar_listing.h"

#include <inttypes.h>

#include "core/base/text.h"
#include "sched/api/columns.h"
#include "sched/auth/redact.h"
#include "sched/calendar/civil.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/paging.h"

/* For example `2026-12-18 02:30:00 +0100`. */
static void add_local_time_cell(struct listing_builder *listing, int64_t unix_s,
				const struct time_zone *zone)
{
	int32_t offset = timezone_span(zone, unix_s).offset,
		minutes = (offset < 0 ? -offset : offset) / 60;
	int64_t local = unix_s + offset, day = local / DAY_SECONDS, of_day = local % DAY_SECONDS;
	struct civil_date date = civil_from_days(day);

	listing_format(listing, "%" PRId64 "-%02u-%02u %02d:%02d:%02d %c%02d%02d", date.year,
		       date.month, date.day, (int)(of_day / 3600), (int)(of_day / 60 % 60),
		       (int)(of_day % 60), offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static bool has_fired(const struct fired_record *fired)
{
	return !id_is_none(fired->job) || fired->reason[0];
}

static void add_entry_data(struct listing_builder *listing, const struct next_run *item,
			   const struct calendar_record *record, const struct fired_record *fired)
{
	rpc_cell_time(listing, item->paused ? 0 : (uint64_t)item->next_s * CALENDAR_SECOND_US);
	rpc_cell_time(listing, has_fired(fired) ? (uint64_t)fired->time_s * CALENDAR_SECOND_US : 0);
	rpc_cell_optional_text(listing, record->service);
	rpc_cell_strings(listing, record->settings);
}

/* Hide the parameter values and the environment. The record then borrows d->scratch.record. */
static void redact_entry(struct director *d, struct calendar_record *record, bool with_file)
{
	buffer_clear(&d->scratch.record);
	if (with_file)
		redact_job_file(record->text, &d->scratch.record);
	record->text = buffer_bytes(&d->scratch.record);
	record->settings = RPC_NO_ARGUMENTS;
}

static void add_entry_row(struct director *d, const struct principal *caller,
			  struct listing_builder *listing, const struct next_run *item,
			  bool with_file)
{
	const struct time_zone *zone = &d->next_runs.zones[item->zone_index].zone;
	struct fired_record fired = {0};
	struct calendar_record record;

	if (!calendar_records_read(d, item->name, &record))
		return;
	if (!principal_may_manage(caller, record.uid, record.owner))
		redact_entry(d, &record, with_file);
	(void)calendar_records_read_fired(d, item->name, &fired);
	listing_text(listing, item->name);
	if (item->paused)
		listing_text(listing, "paused");
	else
		add_local_time_cell(listing, item->next_s, zone);
	if (!has_fired(&fired))
		listing_nil(listing);
	else
		add_local_time_cell(listing, fired.time_s, zone);
	listing_text(listing, record.cron);
	listing_text(listing, record.zone_name);
	if (record.service[0])
		listing_format(listing, "service:%s", record.service);
	else
		listing_text(listing, "a job file");
	listing_text(listing, fired.reason);
	rpc_cell_id(listing, fired.job);
	rpc_cell_joined(listing, record.settings);
	listing_text(listing, catchup_names[record.catchup]);
	listing_bool(listing, !record.no_overlap);
	listing_bool(listing, record.paused);
	listing_text(listing, text_time(record.updated_us).s);
	listing_u64(listing, record.uid);
	rpc_cell_optional_text(listing, record.owner);
	if (with_file && record.text.len)
		listing_format(listing, "%.*s", (int)record.text.len,
			       (const char *)record.text.data);
	else
		listing_nil(listing);
	if (listing->data_column_count)
		add_entry_data(listing, item, &record, &fired);
}

void rpc_list_calendar(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply, struct outbox *outbox)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, calendar_columns, reply, outbox))
		return;
	if (page.has_query)
		listing_add_data_columns(&page.listing, calendar_data_columns);
	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		const struct next_run *item = &d->next_runs.slots[d->next_runs.by_name[i]];

		if (listing_page_offer(&page, bytes_str(item->name)))
			add_entry_row(d, &reply->caller, &page.listing, item, false);
	}
	reply_listing(d, reply, &page.listing, outbox);
}

void rpc_show_calendar_entry(struct director *d, const struct next_run *item,
			     const struct reply_target *reply, struct outbox *outbox)
{
	struct listing_builder listing;

	listing_init(&listing, calendar_columns, FRAME_MAX / 2);
	listing_add_data_columns(&listing, calendar_data_columns);
	add_entry_row(d, &reply->caller, &listing, item, true);
	reply_listing(d, reply, &listing, outbox);
}

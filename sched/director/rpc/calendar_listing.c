/* The listings of calendar entries. */
#include <inttypes.h>

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/auth/redact.h"
#include "sched/shared/calendar/civil.h"

/* For example `2026-12-18 02:30:00 +0100`. */
static struct listing_cell local_time_cell(struct buffer *scratch, int64_t unix_s,
					   const struct time_zone *zone)
{
	int32_t offset = timezone_span(zone, unix_s).offset,
		minutes = (offset < 0 ? -offset : offset) / 60;
	int64_t local = unix_s + offset, day = local / DAY_SECONDS, of_day = local % DAY_SECONDS;
	struct civil_date date = civil_from_days(day);

	return cell_format(scratch, "%" PRId64 "-%02u-%02u %02d:%02d:%02d %c%02d%02d", date.year,
			   date.month, date.day, (int)(of_day / 3600), (int)(of_day / 60 % 60),
			   (int)(of_day % 60), offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

struct calendar_row {
	const struct next_run *item;
	const struct time_zone *zone;
	struct calendar_record record;
	struct fired_record fired;
	const char *account_problem;
	bool has_failed;
	bool with_file;
};

static struct listing_cell calendar_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct calendar_row *row = data;
	const struct next_run *item = row->item;
	const struct calendar_record *record = &row->record;
	const struct fired_record *fired = &row->fired;
	const bool has_fired = !id_is_none(fired->job) || fired->reason[0];

	switch ((enum calendar_column)column) {
	case CALENDAR_NAME:
		return cell_text(scratch, item->name);
	case CALENDAR_NEXT_TEXT:
		return item->paused ? cell_text(scratch, "paused")
				    : local_time_cell(scratch, item->next_s, row->zone);
	case CALENDAR_LAST_TEXT:
		return has_fired ? local_time_cell(scratch, fired->time_s, row->zone) : cell_nil();
	case CALENDAR_CRON:
		return cell_text(scratch, record->cron);
	case CALENDAR_TIMEZONE:
		return cell_text(scratch, record->zone_name);
	case CALENDAR_RUNS:
		return record->service[0] ? cell_format(scratch, "service:%s", record->service)
					  : cell_text(scratch, "a job file");
	case CALENDAR_SERVICE:
		return cell_optional_text(scratch, record->service);
	case CALENDAR_SETTINGS_TEXT:
		return cell_append_strings(scratch, " ", record->settings);
	case CALENDAR_SETTINGS:
		return cell_strings(scratch, record->settings);
	case CALENDAR_CATCHUP:
		return cell_text(scratch, catchup_names[record->catchup]);
	case CALENDAR_OVERLAP:
		return cell_bool(!record->no_overlap);
	case CALENDAR_PAUSED:
		return cell_bool(record->paused);
	case CALENDAR_NEXT:
		return cell_if(!item->paused,
			       cell_time((uint64_t)item->next_s * CALENDAR_SECOND_US));
	case CALENDAR_LAST:
		return cell_if(has_fired, cell_time((uint64_t)fired->time_s * CALENDAR_SECOND_US));
	case CALENDAR_LAST_JOB:
		return cell_id(scratch, fired->job);
	case CALENDAR_REASON:
		return cell_text(scratch, fired->reason);
	case CALENDAR_UPDATED:
		return cell_time(record->updated_us);
	case CALENDAR_UID:
		return cell_number(record->uid);
	case CALENDAR_OWNER:
		return cell_optional_text(scratch, record->owner);
	case CALENDAR_FAILED:
		return cell_bool(row->has_failed);
	case CALENDAR_ACCOUNT_PROBLEM:
		return cell_optional_text(scratch, row->account_problem);
	case CALENDAR_FILE:
		if (row->with_file && record->text.len)
			return cell_format(scratch, "%.*s", BYTES_ARG(record->text));
		break;
	}
	return cell_nil();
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

/* What happens to the entry's jobs on a worker with job_account = submitter, or "". */
static const char *account_problem(const struct director *d, const struct calendar_record *record)
{
	const struct principal author =
		record_author(d->map, record->uid, record->owner, record->account);

	if (author.uid == 0)
		return "";
	if (!author.account[0] && !record->owner[0])
		return "has no Unix account, so it runs as an isolated user; to run it as its "
		       "owner, the owner must repeat `witan calendar put`";
	if (!author.account[0])
		return "fails, because its owner has no Unix account; an admin can link one with "
		       "`witan user link`";
	if (record->service[0] &&
	    !launch_tickets_trust_service(d, record->service, OWNER_OF(d->map, record).key))
		return "fails, because its service is neither its owner's nor an admin's; one of "
		       "them must put the service";
	return "";
}

static void add_entry_row(struct director *d, const struct principal *caller,
			  struct listing_builder *listing, const struct next_run *item,
			  bool with_file)
{
	struct calendar_row row = {.item = item,
				   .zone = &d->next_runs.zones[item->zone_index].zone,
				   .with_file = with_file};

	if (!calendar_records_read(d, item->name, &row.record))
		return;
	row.has_failed = calendar_failures_has(d, item->name);
	row.account_problem = account_problem(d, &row.record);
	if (!owner_allows(OWNER_OF(d->map, &row.record), caller))
		redact_entry(d, &row.record, with_file);
	(void)calendar_records_read_fired(d, item->name, &row.fired);
	listing_add_row(listing, calendar_cell, &row);
}

void rpc_list_calendar(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &calendar_view, reply))
		return;
	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		const struct next_run *item = &d->next_runs.slots[d->next_runs.by_name[i]];

		if (listing_page_offer(&page, bytes_str(item->name)))
			add_entry_row(d, &reply->caller, &page.listing, item, false);
	}
	reply_listing(d, reply, &page.listing);
}

void rpc_handle_calendar_show(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply)
{
	struct calendar_request wanted;
	struct listing_builder listing;

	if (!DECODE_OR_REFUSE(d, request, reply, calendar_request_decode, &wanted))
		return;
	const struct next_run *item = next_runs_find(&d->next_runs, bytes_str(wanted.name));
	if (!item) {
		rpc_calendar_not_found(d, wanted.name, reply);
		return;
	}
	listing_init_view(&listing, &calendar_view, request, FRAME_MAX / 2);
	add_entry_row(d, &reply->caller, &listing, item, true);
	reply_listing(d, reply, &listing);
}

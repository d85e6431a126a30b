/* The service listing. */
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/records/state_key.h"

struct service_row {
	struct bytes name;
	const struct service_record *record;
	bool parsed; /* the file may use syntax from a newer version */
	struct job_file file;
	char error[JOB_FILE_ERROR_MAX];
};

static struct listing_cell service_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct service_row *row = data;
	const uint32_t parameter_count = row->parsed ? row->file.parameters.count : 0;
	struct listing_cell list = cell_list();

	switch ((enum service_column)column) {
	case SERVICE_NAME:
		return cell_bytes(scratch, row->name);
	case SERVICE_PARAMETERS_TEXT:
		if (!row->parsed)
			return cell_format(scratch, "cannot parse the job file%s", row->error);
		for (uint32_t i = 0; i < parameter_count; i++)
			cell_append(scratch, " ", bytes_str(row->file.parameters.items[i].name));
		return cell_text(scratch, "");
	case SERVICE_STEP_COUNT:
		return cell_optional_number(
			row->parsed ? job_spec_step_count(&row->file.submit.spec) : 0);
	case SERVICE_PARAMETERS:
		for (uint32_t i = 0; i < parameter_count; i++)
			cell_list_add_text(scratch, &list,
					   bytes_str(row->file.parameters.items[i].name));
		return list;
	case SERVICE_UPDATED:
		return cell_time(row->record->updated_us);
	case SERVICE_UID:
		return cell_number(row->record->uid);
	case SERVICE_OWNER:
		return cell_optional_text(scratch, row->record->owner);
	}
	return cell_nil();
}

static void add_service_row(struct listing_builder *listing, struct bytes name,
			    const struct service_record *record)
{
	const struct job_file_options options = {.path = "", .validate_only = true};
	struct service_row row = {.name = name, .record = record};

	row.parsed = job_file_parse(record->text, &options, &row.file, row.error) == OK;
	listing_add_row(listing, service_cell, &row);
	if (row.parsed)
		job_file_fini(&row.file);
}

void rpc_list_services(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct bytes key = state_key_prefix(STATE_SERVICE), value, name;
	struct service_record service;
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &service_view, reply))
		return;
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		if (name.len <= NAME_MAX_LEN && listing_page_offer(&page, name) &&
		    service_record_decode(value, &service) == OK)
			add_service_row(&page.listing, name, &service);
	reply_listing(d, reply, &page.listing);
}

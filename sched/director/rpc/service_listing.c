/* The service listing. */
#include "sched/director/rpc/service_listing.h"

#include "core/base/text.h"
#include "sched/api/columns.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/paging.h"
#include "sched/job/job_file.h"
#include "sched/job/service.h"
#include "sched/job/state_key.h"

static void add_parameters_cell(struct listing_builder *listing, const struct job_file *file)
{
	struct buffer text;

	buffer_init(&text, FRAME_MAX);
	for (uint32_t i = 0; i < file->parameters.count; i++)
		rpc_text_append(&text, " ", bytes_str(file->parameters.items[i].name));
	listing_bytes(listing, buffer_bytes(&text));
	buffer_fini(&text);
}

static void add_service_row(struct listing_builder *listing, struct bytes name,
			    const struct service_record *service)
{
	struct job_file_options options = {.path = "", .validate_only = true};
	char reason[JOB_FILE_ERROR_MAX];
	struct job_file file;
	/* The file may use syntax from a newer version. */
	const bool parsed = job_file_parse(service->text, &options, &file, reason) == OK;
	const uint32_t parameter_count = parsed ? file.parameters.count : 0;

	listing_bytes(listing, name);
	if (parsed)
		add_parameters_cell(listing, &file);
	else
		listing_format(listing, "cannot parse the job file%s", reason);
	rpc_cell_optional_u64(listing, parsed ? job_spec_step_count(&file.submit.spec) : 0);
	listing_text(listing, text_time(service->updated_us).s);
	listing_u64(listing, service->uid);
	rpc_cell_optional_text(listing, service->owner);
	if (listing->data_column_count) {
		listing_list(listing, parameter_count);
		for (uint32_t i = 0; i < parameter_count; i++)
			listing_text(listing, file.parameters.items[i].name);
	}
	if (parsed)
		job_file_fini(&file);
}

void rpc_list_services(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply, struct outbox *outbox)
{
	struct bytes key = state_key_prefix(STATE_SERVICE), value, name;
	struct service_record service;
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, service_list_columns, reply, outbox))
		return;
	if (page.has_query)
		listing_add_data_columns(&page.listing, service_data_columns);
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		if (name.len <= NAME_MAX_LEN && listing_page_offer(&page, name) &&
		    service_record_decode(value, &service) == OK)
			add_service_row(&page.listing, name, &service);
	reply_listing(d, reply, &page.listing, outbox);
}

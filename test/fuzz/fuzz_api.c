/* Director RPC bodies and listing cells: accepted input must survive a round trip. fuzz_job.c
 * covers the job RPCs. */
#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/shared/api/access.h"
#include "sched/shared/api/audit.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/holders.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/job_events.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/request_list.h"
#include "sched/shared/api/role.h"
#include "sched/shared/api/services.h"
#include "sched/shared/api/user_removal.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/auth/redact.h"
#include "sched/shared/job/records/fence_record.h"
#include "sched/shared/proto/exec/job_token.h"
#include "test/fuzz/accepted.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_calendar_requests(struct bytes body)
{
	static struct calendar_put_request put;
	struct calendar_request request;

	if (calendar_put_request_decode(body, &put) == OK)
		must(service_name_is_valid(put.name) &&
		     calendar_zone_name_is_valid(put.record.zone_name));
	if (calendar_request_decode(body, &request) == OK)
		must(service_name_is_valid(request.name));
}

static enum err copy_item(const void *list, uint32_t position, struct buffer *out)
{
	return buffer_append(out, ((const struct request_list *)list)->items[position]);
}

static void fuzz_request_lists(struct bytes body)
{
	static struct request_list list, again;
	AUTO_BUFFER encoded = BUFFER_INIT(2 * body.len + 16);

	if (request_list_decode(body, &list) == OK) {
		must(request_is_list(RPC_JOB_CANCEL, body));
		must_ok(request_list_encode(list.count, copy_item, &list, &encoded));
		must_ok(request_list_decode(buffer_bytes(&encoded), &again));
		must(again.count == list.count);
	}
	SOMETIMES(request_list_response_decode(body, REQUEST_LIST_MAX, &list) == OK);
}

/* The result must fit in the size of the input. */
static void fuzz_redaction(struct bytes text)
{
	struct buffer out;

	buffer_init(&out, text.len ? text.len : 1);
	redact_job_file(text, &out);
	buffer_fini(&out);
}

/* Read every column from a listing whose only column, `source`, holds `text`. */
static void fuzz_derived_columns(const struct column_view *view, uint32_t source, const char *text)
{
	struct listing_cell cell = {.kind = CELL_TEXT, .text = bytes_str(text)};
	const struct table table = {.names = {bytes_str(view->columns[source].name)},
				    .column_count = 1,
				    .row_count = 1,
				    .cells = &cell};

	for (uint32_t id = 0; id < view->count; id++)
		must(column_read(&table, 0, &view->columns[id]).text.len <= cell.text.len);
}

static void fuzz_cells(const char *text)
{
	const struct column_view *const views[] = {&job_list_view, &worker_view, &director_view};
	enum role_state role;

	if (role_state_parse(text, &role))
		must(strcmp(role_state_name(role), text) == 0);
	for (size_t i = 0; i < sizeof(views) / sizeof(*views); i++)
		fuzz_derived_columns(views[i], (uint8_t)text[0] % views[i]->count, text + 1);
}

static void fuzz_job_events(struct bytes body)
{
	char text[MAIL_TYPE_MAX + 1];
	struct job_event event;
	uint32_t types, again;

	SOMETIMES(mail_types_parse(body, &types));
	mail_types_format(types, text);
	must(mail_types_parse(bytes_str(text), &again) && again == types);
	while (job_event_take(&body, &event) == OK)
		must(job_event_names[event.type] && job_state_name(event.state));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);
	char text[320] = "";

	ROUND_TRIP(worker_admin_request, body);
	ROUND_TRIP(worker_admin_response, body);
	ROUND_TRIP(switchover_request, body);
	ROUND_TRIP_CODEC(role_change, switchover_response, body, FRAME_MAX);
	ROUND_TRIP(drill_request, body);
	ROUND_TRIP_CODEC(epoch, drill_start_response, body, FRAME_MAX);
	ROUND_TRIP_CODEC(role_change, drill_result_response, body, FRAME_MAX);
	ROUND_TRIP(audit_request, body);
	ROUND_TRIP(job_event, body);
	ROUND_TRIP(job_event_cursor, body);
	ROUND_TRIP(job_events_page, body);
	ROUND_TRIP(holders_query, body);
	ROUND_TRIP(fence_record, body);
	ROUND_TRIP(event_log_head, body);
	fuzz_job_events(body);
	ROUND_TRIP(group_request, body);
	ROUND_TRIP(group_set_request, body);
	ROUND_TRIP(limits_request, body);
	ROUND_TRIP(limit_set_request, body);
	ROUND_TRIP(owner_limits, body);
	ROUND_TRIP(share_record, body);
	ROUND_TRIP(service_request, body);
	ROUND_TRIP(service_submit_request, body);
	ROUND_TRIP(access_request, body);
	ROUND_TRIP(user_removal, body);
	ROUND_TRIP(authorize_request, body);
	ROUND_TRIP(whoami_response, body);
	ROUND_TRIP(user_record, body);
	ROUND_TRIP(token_record, body);
	SOMETIMES(job_token_parse(body, &(struct job_token){0}));
	fuzz_redaction(body);
	fuzz_calendar_requests(body);
	fuzz_request_lists(body);
	if (size > 0 && size < sizeof(text))
		memcpy(text, data, size);
	fuzz_cells(text);
	return 0;
}

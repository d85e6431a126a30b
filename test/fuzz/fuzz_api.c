/* Director RPC bodies and listing cells: accepted input must survive a round trip. fuzz_job.c
 * covers the job RPCs. */
#include <string.h>

#include "core/base/must.h"
#include "sched/api/access.h"
#include "sched/api/audit.h"
#include "sched/api/calendar.h"
#include "sched/api/cells.h"
#include "sched/api/groups.h"
#include "sched/api/role.h"
#include "sched/api/services.h"
#include "sched/api/workers.h"
#include "sched/auth/redact.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define ROUND_TRIP(type, codec, body)                                                              \
	do {                                                                                       \
		struct type value;                                                                 \
		struct buffer first, second;                                                       \
                                                                                                   \
		if (codec##_decode(body, &value) != OK)                                            \
			break;                                                                     \
		buffer_init(&first, FRAME_MAX);                                                    \
		buffer_init(&second, FRAME_MAX);                                                   \
		must(codec##_encode(&value, &first) == OK);                                        \
		must(codec##_decode(buffer_bytes(&first), &value) == OK);                          \
		must(codec##_encode(&value, &second) == OK);                                       \
		must(bytes_equal(buffer_bytes(&first), buffer_bytes(&second)));                    \
		buffer_fini(&first);                                                               \
		buffer_fini(&second);                                                              \
	} while (0)

static void fuzz_calendar_requests(struct bytes body)
{
	static struct calendar_record record;
	char name[NAME_MAX_LEN + 1];
	bool paused;

	if (calendar_put_request_decode(body, name, &record) == OK)
		must(service_name_is_valid(name) && calendar_zone_name_is_valid(record.zone_name));
	if (calendar_request_decode(body, name, &paused) == OK)
		must(service_name_is_valid(name));
}

/* The result must fit in the size of the input. */
static void fuzz_redaction(struct bytes text)
{
	struct buffer out;

	buffer_init(&out, text.len ? text.len : 1);
	redact_job_file(text, &out);
	buffer_fini(&out);
}

static void fuzz_cells(const char *text)
{
	struct worker_state_cell worker;
	struct job_state_cell job;
	struct slots_cell slots, parsed_slots;
	struct job_array range, parsed_range;
	enum role_state role;

	if (worker_state_cell_parse(text, &worker))
		must(strcmp(worker_state_cell_format(worker).s, text) == 0);
	if (job_state_cell_parse(text, &job))
		must(strcmp(job_state_cell_format(job).s, text) == 0);
	if (role_state_parse(text, &role))
		must(strcmp(role_state_name(role), text) == 0);
	if (slots_cell_parse(text, &slots)) {
		must(slots_cell_parse(slots_cell_format(slots).s, &parsed_slots));
		must(slots.used == parsed_slots.used && slots.total == parsed_slots.total);
	}
	if (array_cell_parse(text, &range)) {
		must(array_cell_parse(array_cell_format(&range, text).s, &parsed_range));
		must(memcmp(&range, &parsed_range, sizeof(range)) == 0);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);
	char text[2 * CELL_STRING_MAX] = "";

	ROUND_TRIP(worker_admin_request, worker_admin_request, body);
	ROUND_TRIP(worker_admin_response, worker_admin_response, body);
	ROUND_TRIP(switchover_request, switchover_request, body);
	ROUND_TRIP(role_change, switchover_response, body);
	ROUND_TRIP(drill_request, drill_request, body);
	ROUND_TRIP(epoch, drill_start_response, body);
	ROUND_TRIP(role_change, drill_result_response, body);
	ROUND_TRIP(audit_request, audit_request, body);
	ROUND_TRIP(group_request, group_request, body);
	ROUND_TRIP(group_set_request, group_set_request, body);
	ROUND_TRIP(service_request, service_request, body);
	ROUND_TRIP(service_submit_request, service_submit_request, body);
	ROUND_TRIP(access_request, access_request, body);
	ROUND_TRIP(authorize_request, authorize_request, body);
	ROUND_TRIP(whoami_response, whoami_response, body);
	ROUND_TRIP(user_record, user_record, body);
	ROUND_TRIP(token_record, token_record, body);
	fuzz_redaction(body);
	fuzz_calendar_requests(body);
	if (size > 0 && size < sizeof(text))
		memcpy(text, data, size);
	fuzz_cells(text);
	return 0;
}

/* The words between director and worker: refused whole, or packed again to the same bytes. */
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Settings are compared as another node wrote them. */
static void compare(const char *data, size_t size)
{
	char *worker = strndup(data, size / 2),
	     *director = strndup(data + size / 2, size - size / 2);
	char why[CONFIG_DIFF_MAX];

	must(worker && director);
	must(config_compat_differs(worker, director, why) == (why[0] != '\0'));
	free(worker);
	free(director);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);

	if (size > FRAME_MAX / 4)
		return 0;
	ROUND_TRIP(attach_request, body);
	ROUND_TRIP(attach_response, body);
	ROUND_TRIP(assignment, body);
	ROUND_TRIP(attempt_report, body);
	ROUND_TRIP(report_ack, body);
	ROUND_TRIP(lease_request, body);
	ROUND_TRIP(lease_grant, body);
	ROUND_TRIP(timeout_change, body);
	ROUND_TRIP(timeout_answer, body);
	ROUND_TRIP(kill_request, body);
	ROUND_TRIP(director_announce, body);
	compare((const char *)data, size);
	return 0;
}

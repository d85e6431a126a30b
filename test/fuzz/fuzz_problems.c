/* A node's report of its problems, and the listing in it. */
#include "core/base/must.h"
#include "net/node/problem_reports.h"
#include "sched/shared/api/problem_access.h"
#include "sched/shared/api/problem_listing.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct problem_report report = {.listing = bytes_of(data, size)};
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	AUTO_PROBLEMS list = {0};
	AUTO_PROBLEMS accepted = {0};

	SOMETIMES(problem_report_decode(bytes_of(data, size), &report) == OK);
	if (problem_list_decode(report.listing, &list) != OK)
		return 0;
	problem_list_finish(&list);
	must(list.count <= PROBLEMS_MAX + PROBLEM_KIND_COUNT);
	must_ok(problem_list_encode(&list, &out));
	problem_access_accept(&list, PROBLEM_SENDER_WORKER, &accepted);
	must(accepted.count < PROBLEM_KIND_COUNT);
	return 0;
}

/* The messages by which a worker learns which results may go, and a request to release some. */
#include "core/base/must.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/results/result_checks.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct result_checks checks;
	struct results_release_request request;
	struct array_reader_request reader;
	struct job_pack_request pack;
	struct packing_plan plan;
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);

	if (result_checks_decode(bytes_of(data, size), &checks) == OK)
		must(checks.count <= RESULT_CHECKS_MAX &&
		     result_checks_encode(&checks, &out) == OK);
	if (results_release_request_decode(bytes_of(data, size), &request) == OK)
		must(results_release_request_encode(&request, &out) == OK);
	if (array_reader_request_decode(bytes_of(data, size), &reader) == OK)
		must(array_reader_request_encode(&reader, &out) == OK);
	if (job_pack_request_decode(bytes_of(data, size), &pack) == OK)
		must(job_pack_request_encode(&pack, &out) == OK);
	if (packing_plan_decode(bytes_of(data, size), &plan) == OK)
		must(packing_plan_encode(&plan, &out) == OK);
	return 0;
}

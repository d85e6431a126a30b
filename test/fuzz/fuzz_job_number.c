/* The record of the jobs' numbering: an accepted one can be written again. */
#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/shared/job/records/job_number.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	struct job_numbering numbering;

	if (job_numbering_decode(bytes_of(data, size), &numbering) == OK)
		must(job_numbering_encode(&numbering, &out) == OK);
	return 0;
}

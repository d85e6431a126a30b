/* The state file of a problem watcher. What loads can be followed and saved again. */
#include "cli/watcher/problem_tracker.h"
#include "core/base/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct problem_tracker tracker = {0};
	AUTO_PROBLEMS list = {0};

	if (problem_tracker_decode(bytes_of(data, size), &tracker) == OK) {
		AUTO_BUFFER saved =
			BUFFER_INIT((size_t)(tracker.count + 1) * TRACKED_PROBLEM_SIZE_MAX);

		problem_list_finish(&list);
		problem_tracker_update(&tracker, &list, 1, 1);
		must_ok(problem_tracker_encode(&tracker, &saved));
	}
	problem_tracker_fini(&tracker);
	return 0;
}

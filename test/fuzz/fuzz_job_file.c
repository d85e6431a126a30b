/* Job files: whatever is read ends in a sentence, or in a task that makes sense and comes back from its bytes. */
#include <string.h>

#include "core/base/must.h"
#include "sched/job/job_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char why[JOB_FILE_WHY_MAX] = "";
	struct submit again;
	struct job_file f;
	struct buffer b;

	for (int check = 0; check < 2; check++) {
		struct job_reading how = {.path = "f", .check = check, .hands_in = check};

		if (job_file_read(bytes_of(data, size), &how, &f, why) != OK) {
			must(why[0] != '\0');
			continue;
		}
		must(task_check(&f.submit.task) == NULL);
		buffer_init(&b, JOB_TEXT_MAX);
		must(submit_put(&f.submit, &b) == OK);
		must(submit_get(buffer_bytes(&b), &again) == OK);
		must(task_steps(&again.task) == task_steps(&f.submit.task));
		buffer_fini(&b);
		job_file_fini(&f);
	}
	return 0;
}

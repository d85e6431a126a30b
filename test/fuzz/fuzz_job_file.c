/* Job files: whatever is read ends in a sentence, or in a task that makes sense and comes back from its bytes. */
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/job/file/job_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char why[JOB_FILE_ERROR_MAX] = "";
	struct submit_request again;
	struct job_file f;
	struct buffer b;

	for (int check = 0; check < 2; check++) {
		struct job_file_options how = {
			.path = "f", .validate_only = check, .allow_secrets = check};

		if (job_file_parse(bytes_of(data, size), &how, &f, why) != OK) {
			must(why[0] != '\0');
			continue;
		}
		must(job_spec_validate(&f.submit.spec) == NULL);
		buffer_init(&b, JOB_TEXT_MAX);
		must(submit_request_encode(&f.submit, &b) == OK);
		must(submit_request_decode(buffer_bytes(&b), &again) == OK);
		must(job_spec_step_count(&again.spec) == job_spec_step_count(&f.submit.spec));
		buffer_fini(&b);
		job_file_fini(&f);
	}
	return 0;
}

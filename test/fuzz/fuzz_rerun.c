/* What `witan job rerun` reads and sends: a results directory's index, the records of an upload's
 * paths and of a sweep's shared files, and the requests that find and rerun the job. */
#include "cli/job/files/upload_origin.h"
#include "cli/job/sweep/results_index.h"
#include "cli/job/sweep/shared_files.h"
#include "core/base/must.h"
#include "sched/shared/api/job_names.h"
#include "sched/shared/api/job_rerun.h"
#include "sched/shared/api/jobs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	AUTO_UPLOAD_ORIGIN origin = {.paths = BUFFER_INIT(FRAME_MAX)};
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	char name[ELEMENT_NAME_MAX + 1];
	struct job_rerun_request request;
	struct job_find_request find;
	struct job_find_response found;
	struct submission_query query;
	struct element_names names;
	struct results_header header;
	struct results_entry entry;
	struct shared_files shared;
	struct bytes entries;

	if (job_rerun_request_decode(input, &request) == OK)
		must((request.upload.size > 0 || rerun_limits_any(&request.limits) ||
		      request.key[0]) &&
		     job_rerun_request_encode(&request, &out) == OK);
	if (job_find_request_decode(input, &find) == OK && job_word_is_reference(find.name))
		must(strlen(find.name) <= JOB_REF_LEN && job_word_base_len(find.name) > 0);
	if (job_find_response_decode(input, &found) == OK)
		must(strlen(found.reference) <= JOB_REF_LEN);
	if (submission_query_decode(input, &query) == OK)
		must(strlen(query.key) <= JOB_KEY_MAX);
	if (upload_origin_decode(input, &origin))
		must(origin.directory[0] == '/' && origin.paths.data[origin.paths.len - 1] == '\0');
	if (shared_files_decode(input, &shared))
		must(shared_files_of_rerun(&shared, 0) == 0);
	if (results_index_read(input, &header, &entries))
		while (entries.len > 0)
			must(results_index_next(&entries, &entry) &&
			     element_name_is_safe(entry.name));
	element_names_init(&names);
	element_names_choose(&names, input, 1, name);
	must(element_name_is_safe(name));
	element_names_fini(&names);
	return 0;
}

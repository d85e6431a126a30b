/* The messages of file transfer, blob ids, download patterns and `upload_id`. */
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/shared/api/part_sources.h"
#include "sched/shared/api/results_reader.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/file/stored_upload.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_messages(struct bytes input)
{
	struct results_reader reader;
	struct bytes entries;

	ROUND_TRIP(upload_session, input);
	ROUND_TRIP(upload_write, input);
	ROUND_TRIP(blob_request, input);
	ROUND_TRIP(blob_status, input);
	ROUND_TRIP(part_report, input);
	ROUND_TRIP(part_source, input);
	ROUND_TRIP(results_request, input);
	ROUND_TRIP(results_page, input);
	results_reader_init(&reader, &(struct result_source){0}, false);
	while (!results_reader_is_done(&reader) &&
	       results_reader_take(&reader, input, &entries) == OK)
		must(reader.offset <= reader.end && entries.len < input.len);
	results_reader_fini(&reader);
}

/* Admission checks the owner of the id that it finds, so the parser must not find another. */
static void check_job_file(struct bytes input)
{
	const struct job_file_options options = {.path = "", .validate_only = true};
	const struct blob_id found = stored_upload_find(input);
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	if (job_file_parse(input, &options, &file, error) != OK)
		return;
	must(blob_id_equal(&found, &file.submit.spec.exec_options.files.upload));
	job_file_fini(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup(size ? (const char *)data : "", size);
	struct buffer out;

	must(text);
	buffer_init(&out, FRAME_MAX);
	if (!job_files_add_download(&out, text))
		must(out.data[0] != '/' && !memmem(out.data, out.len, "/../", 4));
	check_messages(bytes_of(data, size));
	check_job_file(bytes_of(data, size));
	buffer_fini(&out);
	free(text);
	return 0;
}

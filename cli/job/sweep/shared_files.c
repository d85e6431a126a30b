/* Encodes and decodes the record of a sweep's shared files. */
#include "cli/job/sweep/shared_files.h"

#include "cli/job/files/job_notes.h"
#include "core/base/bytes_ops.h"
#include "core/base/codec.h"

#define SUFFIX ".shared"
/* A rerun is its time and its hash. They are in the order in which they were made. */
#define RERUN_SIZE (2 * sizeof(uint64_t))

CODEC_TABLE(shared_files, shared_files, FIELD_U64(upload), FIELD_STR(unread_table),
	    FIELD_BIN(in_place, SHARED_FILES_RECORD_MAX), FIELD_BIN(mounts, SHARED_FILES_RECORD_MAX),
	    FIELD_BIN(reruns, SHARED_FILES_RECORD_MAX));

bool shared_files_decode(struct bytes record, struct shared_files *out)
{
	if (codec_decode(shared_files_table(), record, out) != OK)
		return false;
	const struct bytes paths = out->in_place;

	return out->reruns.len % RERUN_SIZE == 0 &&
	       (paths.len == 0 || paths.data[paths.len - 1] == '\0');
}

static void write_record(struct id job, const struct shared_files *files)
{
	AUTO_BUFFER record = BUFFER_INIT(SHARED_FILES_RECORD_MAX);

	if (codec_encode(shared_files_table(), files, &record) == OK)
		job_notes_save(job, SUFFIX, buffer_bytes(&record));
}

struct shared_files shared_files_load(struct id job, struct buffer *storage)
{
	static uint8_t unknown_rerun[RERUN_SIZE];
	struct shared_files files;

	if (!job_notes_load(job, SUFFIX, storage))
		return (struct shared_files){0};
	if (shared_files_decode(buffer_bytes(storage), &files))
		return files;
	/* A command was killed while it wrote the record, so any row may have had other files. */
	put_u64(unknown_rerun + sizeof(uint64_t), UNKNOWN_SHARED_FILES);
	return (struct shared_files){.reruns = bytes_of(unknown_rerun, sizeof(unknown_rerun))};
}

void shared_files_save(struct id job, const struct shared_files *files)
{
	AUTO_BUFFER earlier = BUFFER_INIT(SHARED_FILES_RECORD_MAX);

	if (!job_notes_load(job, SUFFIX, &earlier))
		write_record(job, files);
}

void shared_files_save_rerun(struct id job, uint64_t after_us, struct rerun_files found)
{
	AUTO_BUFFER storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX);
	AUTO_BUFFER reruns = BUFFER_INIT(SHARED_FILES_RECORD_MAX + RERUN_SIZE);
	uint8_t rerun[RERUN_SIZE];

	struct shared_files files = shared_files_load(job, &storage);

	files.upload = found.upload;
	put_u64(rerun, after_us);
	put_u64(rerun + sizeof(uint64_t), found.shared);
	buffer_must_append(&reruns, files.reruns);
	buffer_must_append(&reruns, bytes_of(rerun, sizeof(rerun)));
	files.reruns = buffer_bytes(&reruns);
	write_record(job, &files);
}

struct rerun_files shared_files_begin_rerun(struct id job, uint64_t after_us)
{
	AUTO_BUFFER storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX);
	const struct shared_files files = shared_files_load(job, &storage);
	/* A later rerun with the stored upload must not take that for the earlier one. */
	const struct rerun_files unknown = {.upload = files.upload != 0 ? UNKNOWN_SHARED_FILES : 0,
					    .shared = UNKNOWN_SHARED_FILES};

	shared_files_save_rerun(job, after_us, unknown);
	return (struct rerun_files){.upload = files.upload,
				    .shared = shared_files_of_rerun(&files, UINT64_MAX)};
}

uint64_t shared_files_of_rerun(const struct shared_files *files, uint64_t assigned_us)
{
	uint64_t shared = 0;

	for (size_t i = 0; i < files->reruns.len; i += RERUN_SIZE)
		if (get_u64(files->reruns.data + i) < assigned_us)
			shared = get_u64(files->reruns.data + i + sizeof(uint64_t));
	return shared;
}

/* The file of a checkpoint has the format of a RESULTS_FILE. If the job has download paths, a second
 * tar archive follows the first, with the results so far. The first has
 * the checkpoint's own path. LOSS_MARKER comes between the two if an earlier
 * checkpoint has dropped results. */
#include "sched/files/archive/checkpoint.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/extract.h"
#include "sched/files/archive/verified_file.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/shared/proto/results/save_failure.h"
#include "sched/worker/report/report.h"

#define TAR_END_SIZE 1024u

/* An empty archive, which `tar -i` skips. */
static const char LOSS_MARKER[TAR_END_SIZE] = {0};

struct time_limit {
	uint64_t (*kill_time_us)(void);
	uint64_t deadline_us; /* 0 until the job has had SIGTERM */
};

/* The value of CHECKPOINT_VARIABLE. */
struct checkpoint_plan {
	struct blob_id blob;
	const char *path;
	struct buffer patterns;
};

/* The caller frees the patterns, also after a failure. */
static bool parse_plan(const char *text, struct checkpoint_plan *out)
{
	const char *newline = strchr(text, '\n');

	*out = (struct checkpoint_plan){0};
	buffer_init(&out->patterns, DOWNLOAD_TEXT_MAX);
	if (!newline)
		return report(CHECKPOINT_VARIABLE " is malformed");
	if (newline > text &&
	    blob_id_parse(bytes_of(text, (size_t)(newline - text)), &out->blob) != OK)
		return report(CHECKPOINT_VARIABLE " is malformed");
	out->path = newline + 1;
	const char *problem = job_files_add_download(&out->patterns, out->path);

	return !problem || report("checkpoint %s: %s", out->path, problem);
}

/* What the upload or an input has put there, the job may have deleted since. Follows no link. */
static bool remove_matches(struct bytes patterns)
{
	FTS *walk = fts_open((char *[]){".", NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	bool ok = true;

	if (!walk)
		return report("cannot read the job's directory: %s", strerror(errno));
	for (const FTSENT *file; ok && (file = fts_read(walk));) {
		if (file->fts_level == 0 || file->fts_info == FTS_D)
			continue;
		const char *name = file->fts_path + strlen("./");

		if (download_patterns_match(patterns, name) && remove(name) != 0)
			ok = report("cannot remove %s: %s", name, strerror(errno));
	}
	fts_close(walk);
	return ok;
}

static bool extract_state(struct verified_file *file, struct bytes patterns)
{
	verified_file_seek(file, RESULTS_HEADER_SIZE);
	return extract_stream(&(struct extract_source){
		.tar = verified_file_tar_source(file, TAR_ANY_FORMAT), .patterns = patterns});
}

static bool skip_loss_marker(struct verified_file *file, struct earlier_results *earlier)
{
	char block[sizeof(LOSS_MARKER)];

	verified_file_seek(file, earlier->offset);
	for (size_t done = 0; done < sizeof(block);) {
		const void *data;
		const ssize_t n = verified_file_read(file, &data);

		if (n <= 0)
			return false;
		const size_t len = (size_t)min_u64((uint64_t)n, sizeof(block) - done);

		memcpy(block + done, data, len);
		done += len;
	}
	earlier->is_incomplete = memcmp(block, LOSS_MARKER, sizeof(block)) == 0;
	if (earlier->is_incomplete)
		earlier->offset += sizeof(block);
	return true;
}

/* If there are some, `earlier` takes the file. */
static bool find_results(struct verified_file *file, struct earlier_results *earlier)
{
	const void *header;

	verified_file_seek(file, 0);
	if (verified_file_read(file, &header) < (ssize_t)RESULTS_HEADER_SIZE)
		return false;
	const uint64_t size = results_archive_size(bytes_of(header, RESULTS_HEADER_SIZE));
	const uint64_t offset =
		get_u64((const uint8_t *)header + RESULTS_CHANGED_OFFSET) + TAR_END_SIZE;

	if (offset < size) {
		*earlier = (struct earlier_results){.file = file,
						    .offset = RESULTS_HEADER_SIZE + offset};
		/* An empty archive that comes last is that of the results. */
		if (size - offset > sizeof(LOSS_MARKER) && !skip_loss_marker(file, earlier))
			return false;
	} else {
		earlier->is_incomplete = true;
	}
	if (earlier->is_incomplete)
		report("the checkpoint lacks the result files of earlier attempts; they "
		       "could not be saved");
	return true;
}

static bool restore(int fd, const struct checkpoint_plan *plan, struct earlier_results *earlier)
{
	struct verified_file *file = verified_file_open(fd, &plan->blob, "checkpoint");
	const struct bytes patterns = buffer_bytes(&plan->patterns);

	if (!file)
		return false;
	const bool ok = remove_matches(patterns) && extract_state(file, patterns) &&
			(!earlier || find_results(file, earlier));

	if (!earlier || !earlier->file)
		verified_file_close(file);
	return ok || report("cannot restore the job's checkpoint %s", plan->path);
}

bool checkpoint_restore(int fd, const char *text, struct earlier_results *earlier)
{
	struct checkpoint_plan plan;
	const bool ok =
		parse_plan(text, &plan) && (plan.blob.size == 0 || restore(fd, &plan, earlier));

	buffer_fini(&plan.patterns);
	return ok;
}

bool checkpoint_find_results(int fd, const char *text, struct earlier_results *earlier)
{
	struct checkpoint_plan plan;
	const bool is_valid = parse_plan(text, &plan);

	buffer_fini(&plan.patterns);
	if (!is_valid || plan.blob.size == 0)
		return is_valid;
	struct verified_file *file = verified_file_open(fd, &plan.blob, "checkpoint");

	if (!file)
		return false;
	const bool ok = find_results(file, earlier);

	if (!earlier->file)
		verified_file_close(file);
	return ok;
}

void checkpoint_list_patterns(const char *text, struct buffer *out)
{
	struct checkpoint_plan plan;

	if (parse_plan(text, &plan))
		buffer_must_append(out, buffer_bytes(&plan.patterns));
	buffer_fini(&plan.patterns);
}

/* Sets the size of its entries. */
static bool add_state(struct results_writer *writer, const struct checkpoint_plan *plan,
		      bool is_confined, uint64_t *size)
{
	struct uploaded_files none;
	const struct result_sources sources = {.patterns = buffer_bytes(&plan->patterns),
					       .uploaded = &none,
					       .is_confined = is_confined};
	struct results_summary summary;

	uploaded_files_init(&none);
	const bool ok = create_results(writer, &sources, &summary);

	uploaded_files_fini(&none);
	*size = summary.changed_size;
	return ok && !summary.has_unreadable;
}

/* The results get half of the time that is left, so that syncing the file still fits. */
static bool has_time_for_results(void *context)
{
	struct time_limit *limit = context;
	const uint64_t now_us = clock_now_us();

	if (limit->deadline_us == 0) {
		const uint64_t kill_us = limit->kill_time_us();

		if (kill_us == UINT64_MAX)
			return true;
		limit->deadline_us = now_us + (max_u64(kill_us, now_us) - now_us) / 2;
	}
	return now_us < limit->deadline_us;
}

static bool write_failed(void)
{
	return report("cannot write the checkpoint: %s", strerror(errno));
}

static bool add_results(struct results_writer *writer, const struct result_sources *sources,
			struct bytes excluded)
{
	if (sources->earlier.is_incomplete &&
	    !results_writer_write(writer, bytes_of(LOSS_MARKER, sizeof(LOSS_MARKER))))
		return write_failed();
	return create_changed_results(writer, sources, excluded);
}

/* `size` is from add_state(). */
static bool finish_file(struct results_writer *writer, const struct checkpoint_plan *plan,
			uint64_t size, const struct checkpoint_results *results)
{
	const struct bytes patterns = buffer_bytes(&plan->patterns);
	struct time_limit limit = {.kill_time_us = results->kill_time_us};

	if (results->sources.patterns.len > 0) {
		results_writer_begin_optional(writer, has_time_for_results, &limit);
		if (add_results(writer, &results->sources, patterns) &&
		    results_writer_finish(writer, size, patterns))
			return true;
		report("saving the checkpoint without the result files");
		if (!results_writer_roll_back(writer))
			return write_failed();
	}
	return results_writer_finish(writer, size, patterns) || write_failed();
}

static void abandon_file(int fd, const struct checkpoint_plan *plan, enum save_failure failure)
{
	(void)!ftruncate(fd, failure);
	report("no checkpoint was saved%s",
	       plan->blob.size == 0 ? "" : "; the previous one is kept");
}

void checkpoint_save(int fd, const char *text, const struct checkpoint_results *results)
{
	struct results_writer *writer = results_writer_open(fd);
	struct checkpoint_plan plan;
	uint64_t size = 0;
	const bool is_packed = parse_plan(text, &plan) &&
			       add_state(writer, &plan, results->sources.is_confined, &size);

	if (is_packed && size == 0) {
		report("the job left no file for %s", plan.path);
		abandon_file(fd, &plan, SAVE_FAILURE_NONE);
	} else if (!is_packed || !finish_file(writer, &plan, size, results)) {
		abandon_file(fd, &plan,
			     results_writer_lacked_room(writer) ? SAVE_FAILURE_NO_ROOM
								: SAVE_FAILURE_IO);
	}
	buffer_fini(&plan.patterns);
	results_writer_close(writer);
}

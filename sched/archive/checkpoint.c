/* The archive of a checkpoint. */
#include "sched/archive/checkpoint.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <unistd.h>

#include "sched/archive/create.h"
#include "sched/archive/extract.h"
#include "sched/archive/verified_file.h"
#include "sched/proto/job_files.h"
#include "sched/proto/path_pattern.h"
#include "sched/report/report.h"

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

static bool restore(int fd, const struct checkpoint_plan *plan)
{
	struct verified_file *file = verified_file_open(fd, &plan->blob, "checkpoint");
	const struct extract_source source = {.read = verified_file_read_archive,
					      .context = file,
					      .patterns = buffer_bytes(&plan->patterns)};

	if (!file)
		return false;
	verified_file_seek(file, RESULTS_HEADER_SIZE);
	const bool ok = remove_matches(source.patterns) && extract_stream(&source);

	verified_file_close(file);
	return ok || report("cannot restore the job's checkpoint %s", plan->path);
}

bool checkpoint_restore(int fd, const char *text)
{
	struct checkpoint_plan plan;
	const bool ok = parse_plan(text, &plan) && (plan.blob.size == 0 || restore(fd, &plan));

	buffer_fini(&plan.patterns);
	return ok;
}

static bool write_archive(struct results_writer *writer, const struct checkpoint_plan *plan)
{
	const struct bytes patterns = buffer_bytes(&plan->patterns);
	struct uploaded_files none;
	uint64_t size = 0;
	bool complete = true;

	uploaded_files_init(&none);
	const bool ok = create_results(writer, patterns, &none, &size, &complete);

	uploaded_files_fini(&none);
	if (!ok || !complete)
		return false;
	if (size == 0)
		return report("the job left no file for %s", plan->path);
	return results_writer_finish(writer, size, patterns) ||
	       report("cannot write the checkpoint: %s", strerror(errno));
}

void checkpoint_save(int fd, const char *text)
{
	struct results_writer *writer = results_writer_open(fd);
	struct checkpoint_plan plan;

	if (!parse_plan(text, &plan) || !write_archive(writer, &plan)) {
		(void)!ftruncate(fd, 0);
		report("no checkpoint was saved%s",
		       plan.blob.size == 0 ? "" : "; the previous one is kept");
	}
	buffer_fini(&plan.patterns);
	results_writer_close(writer);
}

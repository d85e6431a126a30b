/* Hashes the files that a submission has read, and compares them later. */
#include "cli/job/files/job_sources.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/files/job_notes.h"
#include "cli/job/submit/submission.h"
#include "core/base/codec.h"
#include "core/base/text.h"

#define SUFFIX         ".sources"
#define LINES_SUFFIX   ".lines"
#define KEPT_LINES_MAX (4u << 20) /* for each of the 256 directories, so 1 GiB in all */
#define RECORD_MAX     (3 * (size_t)PATH_MAX)

struct source_file {
	char path[PATH_MAX]; /* absolute, or "" */
	struct id hash;
};

struct job_sources {
	struct source_file job_file, table;
	bool has_row_uploads;
};

CODEC_TABLE(job_sources, job_sources, FIELD_STR(job_file.path), FIELD_ID(job_file.hash),
	    FIELD_STR(table.path), FIELD_ID(table.hash), FIELD_BOOL(has_row_uploads));

/* A pipe cannot be read again. */
static bool hash_file(const char *path, struct id *out)
{
	AUTO_BUFFER content = BUFFER_INIT(LINES_SIZE_MAX + 1);

	if (!file_is_regular(path) || file_read(path, &content) != OK)
		return false;
	crypto_generichash(out->b, sizeof(out->b), content.data, content.len, NULL, 0);
	return true;
}

static void describe(const char *path, struct source_file *out)
{
	const bool is_named = path && path[0] && strcmp(path, "-") != 0;

	if (!is_named || !hash_file(path, &out->hash) || !realpath(path, out->path))
		out->path[0] = '\0';
}

static void save_lines(struct id job, struct bytes text)
{
	if (text.len == 0 || text.len > KEPT_LINES_MAX)
		return;
	job_notes_trim(job, LINES_SUFFIX, KEPT_LINES_MAX - text.len);
	job_notes_save(job, LINES_SUFFIX, text);
}

void job_sources_save(struct id job, const char *job_file, const struct line_file *inputs)
{
	struct job_sources sources = {.has_row_uploads = inputs->has_selections};
	AUTO_BUFFER record = BUFFER_INIT(RECORD_MAX);

	save_lines(job, buffer_bytes(&inputs->text));
	describe(job_file, &sources.job_file);
	describe(inputs->path, &sources.table);
	if (!sources.job_file.path[0] && !sources.table.path[0] && !sources.has_row_uploads)
		return;
	if (codec_encode(job_sources_table(), &sources, &record) == OK)
		job_notes_save(job, SUFFIX, buffer_bytes(&record));
}

void job_sources_copy(struct id from, struct id to)
{
	AUTO_BUFFER record = BUFFER_INIT(RECORD_MAX);
	AUTO_BUFFER text = BUFFER_INIT(KEPT_LINES_MAX + 1);

	if (job_notes_load(from, SUFFIX, &record))
		job_notes_save(to, SUFFIX, buffer_bytes(&record));
	if (job_notes_load(from, LINES_SUFFIX, &text))
		save_lines(to, buffer_bytes(&text));
}

/* The cluster stores rows under their hash, so a damaged record never becomes the rows of a job. */
int job_sources_store_lines(struct client *c, struct id job)
{
	AUTO_BUFFER text = BUFFER_INIT(KEPT_LINES_MAX + 1);
	struct id hash;

	if (!job_notes_load(job, LINES_SUFFIX, &text) || !lines_text_is_valid(buffer_bytes(&text)))
		return EXIT_OK;
	crypto_generichash(hash.b, sizeof(hash.b), text.data, text.len, NULL, 0);
	return submission_store_lines(c, hash, buffer_bytes(&text));
}

static bool load(struct id job, struct job_sources *out)
{
	AUTO_BUFFER record = BUFFER_INIT(RECORD_MAX);

	return job_notes_load(job, SUFFIX, &record) &&
	       codec_decode(job_sources_table(), buffer_bytes(&record), out) == OK;
}

bool job_sources_have_row_uploads(struct id job)
{
	struct job_sources sources;

	return load(job, &sources) && sources.has_row_uploads;
}

static int check_unchanged(struct source_file *file, const char *kept, const char *alternative)
{
	struct id hash;

	if (!file->path[0] || !hash_file(file->path, &hash) || id_equal(hash, file->hash))
		return EXIT_OK;
	text_sanitize(file->path, false);
	return fail(
		EXIT_USAGE,
		"%s has changed, but a rerun would keep the %s that the job was submitted with; "
		"repeat `witan run`, with --resume if it had --results%s",
		file->path, kept, alternative);
}

int job_sources_check_unchanged(struct id job, bool can_retry)
{
	struct job_sources sources;
	char retry[80] = "";

	if (!load(job, &sources))
		return EXIT_OK;
	if (can_retry)
		snprintf(retry, sizeof(retry),
			 ", or run the job as it was with `witan job retry %.8s`", id_text(job).s);
	const int code = check_unchanged(&sources.job_file, "command and settings", retry);

	return code == EXIT_OK ? check_unchanged(&sources.table, "values", retry) : code;
}

/* Reads a list of lines. */
#include "cli/job/sweep/line_file.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"

void line_file_set_path(struct line_file *file, const char *path)
{
	snprintf(file->path, sizeof(file->path), "%s", strcmp(path, "-") != 0 ? path : "");
}

void line_file_replace(struct line_file *file, struct buffer *text, uint32_t count,
		       struct job_spec *spec)
{
	buffer_fini(&file->text);
	file->text = *text;
	*text = (struct buffer){0};
	file->lines.count = count;
	crypto_generichash(file->lines.hash.b, sizeof(file->lines.hash.b), file->text.data,
			   file->text.len, NULL, 0);
	spec->lines = file->lines;
}

int line_file_read(struct line_file *file, const char *path, struct job_spec *spec)
{
	const bool is_stdin = !strcmp(path, "-");
	const char *name = is_stdin ? "standard input" : path;
	char error[LINES_ERROR_MAX];

	line_file_set_path(file, path);
	buffer_init(&file->text, LINES_SIZE_MAX + 1);
	enum err err = file_read(is_stdin ? "/dev/stdin" : path, &file->text);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE,
			    "%s is larger than the limit of %u MiB for a list of lines; split it",
			    name, LINES_SIZE_MAX >> 20);
	if (err != OK)
		return fail(EXIT_USAGE, "cannot read the lines of `%s`: %s%s", name, err_text(err),
			    err == ERR_NOT_FOUND ? "; " FIX_LOCAL_PATH : "");
	if (!lines_prepare(&file->text, &file->lines, error))
		return fail(EXIT_USAGE, "%s: %s", name, error);
	job_spec_set_lines(spec, file->lines);
	return EXIT_OK;
}

void line_file_fini(struct line_file *file)
{
	buffer_fini(&file->text);
	buffer_fini(&file->columns);
	row_storage_fini(&file->job);
}

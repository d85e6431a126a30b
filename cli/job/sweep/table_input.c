/* Reads a table file, and combines it with lists. */
#include "cli/job/sweep/table_input.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/sweep/file_rows.h"
#include "cli/job/sweep/file_search.h"
#include "cli/job/sweep/results_rows.h"
#include "core/base/bytes_ops.h"
#include "net/table/table_file.h"
#include "sched/shared/job/arrays/input_table.h"

/* `name` may be NULL. */
static void print_warnings(struct input_table *table, const char *name)
{
	for (struct bytes rest = buffer_bytes(&table->warnings); rest.len > 0;) {
		const struct bytes warning = bytes_split(rest, '\n', &rest);

		fprintf(stderr, "witan: warning: %s%s%.*s\n", name ? name : "", name ? ": " : "",
			BYTES_ARG(warning));
	}
	buffer_clear(&table->warnings);
}

static int read_file(const char *path, struct input_table *table)
{
	const bool is_stdin = !strcmp(path, "-");
	const char *name = is_stdin ? "standard input" : path;
	AUTO_BUFFER content = BUFFER_INIT(LINES_SIZE_MAX);
	const enum err err = file_read(is_stdin ? "/dev/stdin" : path, &content);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE,
			    "%s is larger than the limit of %u MiB for a table; split it", name,
			    LINES_SIZE_MAX >> 20);
	if (err != OK)
		return fail(EXIT_USAGE, "cannot read the table `%s`: %s%s", name, err_text(err),
			    err == ERR_NOT_FOUND ? "; " FIX_LOCAL_PATH : "");
	if (!table_file_read(&content, table))
		return fail(EXIT_USAGE, "%s: %s", name, table->error);
	print_warnings(table, name);
	return EXIT_OK;
}

static int build(struct input_table *table, struct bytes lists, struct job_spec *spec)
{
	while (lists.len > 0)
		if (!input_table_combine_list(table, bytes_split(lists, '\0', &lists)))
			return fail(EXIT_USAGE, "each: %s", table->error);
	if (!input_table_attach(table, spec))
		return fail(EXIT_USAGE, "%s", table->error);
	print_warnings(table, NULL);
	return EXIT_OK;
}

void table_input_list_uses(const struct command_line *line, struct buffer *out)
{
	for (const struct option_use *use = line->options; use < line->options + line->option_count;
	     use++) {
		const char *name = use->option->name;
		const bool is_column = strcmp(name, "--results-by") == 0;

		if (!is_column && strcmp(name, "--upload") != 0 &&
		    strcmp(name, "--download") != 0 && strcmp(name, "--download-optional") != 0)
			continue;
		buffer_must_append(out, is_column ? BYTES("\n{") : BYTES("\n"));
		buffer_must_append(out, bytes_str(use->value));
		buffer_must_append(out, is_column ? BYTES("}") : BYTES(""));
	}
}

int table_input_read(struct line_file *out, const struct table_source *source,
		     struct job_spec *spec)
{
	struct input_table table;
	int code = EXIT_OK;

	input_table_init(&table);
	table.copied_variables = source->copied_variables;
	if (source->path) {
		line_file_set_path(out, source->path);
		code = strcmp(source->path, "-") != 0 && path_is_directory(source->path)
			       ? results_rows_read(source->path, spec, source->other_uses, &table,
						   out->own_upload)
			       : read_file(source->path, &table);
	} else if (source->file_pattern) {
		code = file_rows_read(source->file_pattern, !spec->directory[0], &table,
				      out->own_upload);
	}
	if (code == EXIT_OK)
		code = build(&table, source->lists, spec);
	out->text = table.rows;
	out->columns = table.names;
	out->lines = table.lines;
	out->job = table.job;
	buffer_fini(&table.warnings);
	buffer_fini(&table.doubts);
	return code;
}

/* Compares a sweep's command and options with its inputs. */
#include "cli/job/sweep/sweep_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/submit/command_checks.h"
#include "cli/job/sweep/download_paths.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_paths.h"
#include "sched/shared/job/arrays/table_command.h"
#include "sched/shared/job/spec/submit_request.h"

/* sched/shared/job/arrays checks what every client submits. The options here exist only on a command line. */
static int check_option(const struct command_line *line, const struct option_use *use,
			const struct columns *columns)
{
	const char *name = use->option->name;
	const bool has_column = columns_appear_in(columns, bytes_str(use->value));

	if (text_has_prefix(name, "--each-") && use != option_find(line, name))
		return fail(EXIT_USAGE,
			    "%s takes one input, so `%.100s` would not be read; join the files, or "
			    "use `--each NAME=A,B` for combinations",
			    name, use->value);
	if (!strcmp(name, "--directory") && row_path_has_column(columns, bytes_str(use->value)) &&
	    (option_is_set(line, "--download") || option_is_set(line, "--download-optional")))
		return fail(EXIT_USAGE, ERROR_DOWNLOAD_FROM_ROW_DIRECTORY);
	if (!has_column || text_has_prefix(name, "--each") || !strcmp(name, "--upload") ||
	    text_has_prefix(name, "--download") || !strcmp(name, "--env") ||
	    !strcmp(name, "--directory") || !strcmp(name, "--set"))
		return EXIT_OK;
	return fail(EXIT_USAGE,
		    "a column is replaced in the command, --upload, --download, --env and "
		    "--directory, but not in `%s %.100s`; %s",
		    name, use->value,
		    strcmp(name, "--results") != 0 ? "leave it out" : "use `--results-by COLUMN`");
}

/* A program of the system reads no variable of ours, unless it is given code of the user's. */
static bool may_use_inputs(const struct command_line *line)
{
	/* These show variables, or serve to try a sweep out. */
	static const char *const need_no_arguments[] = {"env",   "printenv", "true",
							"false", "sleep",    "hostname"};
	static const char *const options[] = {"--upload", "--directory", "--image",
					      "--stdin",  "--env",       "--here"};
	const char *program = line->job_argv[0];
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		if (option_is_set(line, options[i]))
			return true;
	for (uint32_t i = 0; i < line->job_argc; i++) {
		const char *word = line->job_argv[i];

		if (strpbrk(word, "{$/ ") || strstr(word, "WITAN_") ||
		    strstr(word, COLUMN_VARIABLE_PREFIX) || !strcmp(word, "-m"))
			return true;
	}
	for (size_t i = 0; i < sizeof(need_no_arguments) / sizeof(*need_no_arguments); i++)
		if (!strcmp(program, need_no_arguments[i]))
			return true;
	snprintf(path, sizeof(path), "/usr/bin/%s", program);
	return access(path, X_OK) != 0;
}

static int check_inputs_are_used(const struct command_line *line, const struct columns *columns)
{
	if (line->job_argc == 0 || may_use_inputs(line))
		return EXIT_OK;
	if (columns->count > 0)
		return fail(
			EXIT_USAGE,
			"values are not appended to the command; write {%.*s} in it, or give the "
			"program's path if it reads the variables",
			BYTES_ARG(columns->names[0]));
	return fail(EXIT_USAGE,
		    "the line is not appended to the command; write `-- sh -c 'COMMAND "
		    "\"$WITAN_LINE\"'`, or give the program's path if it reads that variable");
}

int sweep_check(const struct command_line *line, const struct line_file *inputs)
{
	struct columns columns;
	int code = EXIT_OK;

	if (inputs->lines.count == 0)
		return EXIT_OK;
	columns_read(buffer_bytes(&inputs->columns), &columns);
	for (uint32_t i = 0; i < line->option_count && code == EXIT_OK; i++)
		if (line->options[i].option->value)
			code = check_option(line, &line->options[i], &columns);
	return code == EXIT_OK ? check_inputs_are_used(line, &columns) : code;
}

/* --- Download paths --- */

int sweep_check_downloads(const struct command_line *line, const struct line_file *inputs,
			  struct bytes request)
{
	struct submit_request job;

	/* After `submit`, it is the fetch that chooses the directories. */
	if (inputs->columns.len == 0 || !option_is_known(line, "--results") ||
	    option_is_set(line, "--results"))
		return EXIT_OK;
	must_ok(submit_request_decode(request, &job));
	return download_paths_check(&job.spec, inputs, false);
}

/* --- Files that are not sent --- */

static bool copy_if_unsent(const struct command_line *line, struct bytes word, char path[PATH_MAX])
{
	if (bytes_to_string(word, path, PATH_MAX) && !text_has_prefix(path, "../") &&
	    command_lacks_file(line, path))
		return true;
	path[0] = '\0';
	return false;
}

/* Tries the arguments too, for a name that is put together as in data/{name}.txt. */
static void find_in_row(const struct command_line *line, struct bytes names, struct bytes row,
			char path[PATH_MAX])
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_ROW_STORAGE storage = {0};
	struct columns columns;
	struct unpack u;

	if (string_array_encode((const char *const *)line->job_argv, line->job_argc, &command) !=
	    OK)
		return;
	struct job_spec element = {.command = buffer_bytes(&command), .columns = names};

	if (columns_apply_row(&element, row, &storage))
		return;
	columns_of_element(&element, &columns);
	for (uint32_t i = 0; i < columns.count; i++)
		if (copy_if_unsent(line, columns.values[i], path))
			return;
	for (uint32_t left = unpack_init_array(&u, element.command); left > 0; left--)
		if (copy_if_unsent(line, unpack_text(&u, JOB_TEXT_MAX), path))
			return;
}

void sweep_find_unsent_file(const struct command_line *line, const struct line_file *inputs,
			    char path[PATH_MAX])
{
	path[0] = '\0';
	if (inputs->lines.count == 0 || line->job_argc == 0 || inputs->own_upload[0])
		return;
	const struct bytes first = bytes_before(buffer_bytes(&inputs->text), '\n');

	if (inputs->columns.len > 0)
		find_in_row(line, buffer_bytes(&inputs->columns), first, path);
	else
		(void)copy_if_unsent(line, first, path);
}

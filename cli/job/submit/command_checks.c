/* Explains the mistakes in a job's command and options in the terms of the command line. */
#include "cli/job/submit/command_checks.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/equivalents.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/job/spec/command_mistakes.h"

#define USE_SHELL "no shell is involved, so write `-- sh -c 'COMMAND'`"
#define NOT_UPLOADED                                                                               \
	"warning: `%s` is a file here, but the job starts in an empty directory; to send it, "

static struct command_facts facts_of(const struct command_line *line)
{
	const bool has_columns = option_is_set(line, "--each") ||
				 option_is_set(line, "--each-row") ||
				 option_is_set(line, "--each-file");
	const bool has_lines = option_is_set(line, "--each-line");

	return (struct command_facts){
		.is_plain_array = !has_columns && (has_lines || option_is_set(line, "--array")),
		.has_lines = has_lines,
		.has_image = option_is_set(line, "--image"),
		.has_variables = option_is_set(line, "--env") || option_is_set(line, "--here"),
		.program_is_file = line->job_argc > 0 && file_is_regular(line->job_argv[0])};
}

static int check_words(const struct command_line *line)
{
	const struct command_facts facts = facts_of(line);
	const struct command_mistake mistake =
		command_find_mistake((const char *const *)line->job_argv, line->job_argc, &facts);
	const char *word = mistake.word;

	switch (mistake.kind) {
	case COMMAND_IS_RIGHT:
		break;
	case COMMAND_IN_ONE_WORD:
		return fail(EXIT_USAGE,
			    "`%.100s` would be taken as one program's name; " USE_SHELL "%s", word,
			    equivalent_script_note(line));
	case COMMAND_STARTS_WITH_ASSIGNMENT:
		return fail(EXIT_USAGE, "`%.100s` would be taken as a program; use `--env %.100s`",
			    word, word);
	case COMMAND_NEEDS_PROFILE:
		return fail(EXIT_USAGE,
			    "`%s` needs a shell with the worker's profile; write `-- bash -lc "
			    "'%s ... && COMMAND'`",
			    word, word);
	case COMMAND_IS_BUILTIN:
		return fail(EXIT_USAGE, "`%s` is a shell's command; " USE_SHELL "%s", word,
			    equivalent_script_note(line));
	case COMMAND_HAS_OPERATOR:
		return fail(EXIT_USAGE,
			    "`%.100s` would be passed on as it is; " USE_SHELL "%s. If the program "
			    "needs this word, quote it within that script",
			    word, equivalent_script_note(line));
	case COMMAND_HAS_PARALLEL_LIST:
		return fail(EXIT_USAGE, "`%s` would be passed on as it is; " PARALLEL_ADVICE, word);
	case COMMAND_HAS_PARALLEL_FILE:
		return fail(EXIT_USAGE, "`%s` would be passed on as it is; " PARALLEL_FILE_ADVICE,
			    word);
	case COMMAND_HAS_PLACEHOLDER:
		return fail(EXIT_USAGE,
			    "only a column's {NAME} is replaced in `%.100s`; use --each, "
			    "--each-row or --each-file for columns, or `sh -c` with "
			    "\"$WITAN_LINE\" or $WITAN_INDEX. To pass it as written, use `sh -c`, "
			    "and put \\ before it in the script",
			    word);
	case COMMAND_HAS_FOREIGN_INDEX:
		return fail(EXIT_USAGE, "the index is in $WITAN_INDEX; use `sh -c` to expand it");
	}
	return EXIT_OK;
}

static bool means_all_or_no_variables(const char *value)
{
	return bytes_equal(bytes_before(bytes_str(value), ','), BYTES("ALL")) ||
	       !strcmp(value, "NONE");
}

static int check_options(const struct command_line *line)
{
	const char *array = option_value(line, "--array");
	uint32_t index;

	if (option_is_set(line, "--here") &&
	    (option_is_set(line, "--upload") || option_is_set(line, "--input")))
		return fail(EXIT_USAGE,
			    "--here runs the job in this directory, so it takes neither "
			    "--upload nor --input");
	if (array && indexes_look_like_count(bytes_str(array), &index))
		return fail(
			EXIT_USAGE,
			"--array %u would run only the element with that index; for %u elements, "
			"use `--array 1-%u`, and for that one `--array %u-%u`",
			index, index, index, index, index);
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];
		const bool is_variable = !strcmp(use->option->name, "--env");

		if (is_variable && means_all_or_no_variables(use->value))
			return fail(EXIT_USAGE, "--env takes one variable; repeat `--env NAME` for "
						"each one to copy, or use --here");
		if (option_is_set(line, "--each-line") && use->option->value &&
		    attribute_has_line_placeholder(bytes_str(use->value), is_variable))
			return fail(EXIT_USAGE,
				    "{line} is not replaced in `%s %.100s`; for a column, use "
				    "--each-row or --each-file",
				    use->option->name, use->value);
	}
	return EXIT_OK;
}

int command_check_syntax(const struct command_line *line)
{
	const int code = check_options(line);

	return code == EXIT_OK ? check_words(line) : code;
}

static const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

static bool may_be_uploaded(const struct command_line *line, const char *path)
{
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--upload") &&
		    (!file_is_regular(use->value) ||
		     !strcmp(base_name(use->value), base_name(path))))
			return true;
	}
	return false;
}

/* An earlier run of the same command may have left its result here. */
static bool is_written_by_job(const struct command_line *line, const char *path)
{
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];
		const char *name = use->option->name;

		if ((text_has_prefix(name, "--download") || !strcmp(name, "--checkpoint")) &&
		    fnmatch(use->value, path, FNM_LEADING_DIR) == 0)
			return true;
	}
	return false;
}

bool command_lacks_file(const struct command_line *line, const char *word)
{
	if (option_is_set(line, "--directory") || option_is_set(line, "--workdir") ||
	    option_is_set(line, "--input") || option_is_set(line, "--here"))
		return false;
	return word[0] != '/' && file_is_regular(word) && !may_be_uploaded(line, word) &&
	       !is_written_by_job(line, word);
}

/* What else keeps the file `program` from running once it is uploaded. */
static const char *program_advice(const char *program)
{
	const bool is_executable = access(program, X_OK) == 0;

	if (strchr(program, '/'))
		return is_executable ? "" : ", after `chmod +x` on it";
	return is_executable
		       ? ", and put ./ before its name in the command"
		       : ", after `chmod +x` on it, and put ./ before its name in the command";
}

void command_warn_of_local_file(const struct command_line *line, const char *input_file)
{
	for (uint32_t i = 0; i < line->job_argc; i++) {
		const char *word = line->job_argv[i];

		if (command_lacks_file(line, word)) {
			print_notice(NOT_UPLOADED "add `--upload %s`%s", word, word,
				     i == 0 ? program_advice(word) : "");
			return;
		}
	}
	if (input_file[0])
		print_notice(NOT_UPLOADED "add `--upload .`", input_file);
}

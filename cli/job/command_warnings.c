/* Looks for common mistakes in the words of a job's command. */
#include "cli/job/command_warnings.h"

#include <fnmatch.h>
#include <string.h>

#include "cli/base/equivalents.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/text.h"

#define USE_SHELL "no shell is involved, so write `-- sh -c 'COMMAND'`"

static bool is_one_of(const char *word, const char *const *patterns)
{
	for (; *patterns; patterns++)
		if (fnmatch(*patterns, word, 0) == 0)
			return true;
	return false;
}

#define MATCHES(word, ...) is_one_of((word), (const char *const[]){__VA_ARGS__, NULL})

/* Without columns. table_input.c checks the placeholders of a job that has them. */
static bool is_plain_array(const struct command_line *line)
{
	return option_is_set(line, "--array") || option_is_set(line, "--each-line");
}

static void warn_of_program(const char *program)
{
	if (MATCHES(program, "/*", "./*"))
		return;
	if (MATCHES(program, "*[ |;<>]*"))
		fail(EXIT_OK, "warning: `%.100s` is taken as one program's name; " USE_SHELL,
		     program);
	else if (option_is_pair(program))
		fail(EXIT_OK, "warning: `%.100s` is taken as a program; use `--env %.100s`",
		     program, program);
	else if (MATCHES(program, "cd", "source", ".", "export", "module", "for", "ulimit"))
		fail(EXIT_OK, "warning: `%s` is a shell's command; " USE_SHELL, program);
}

/* Returns whether it warned. */
static bool warn_of_argument(const struct command_line *line, const char *word)
{
	if (MATCHES(word, ":::", "::::", ":::+"))
		fail(EXIT_OK, "warning: `%s` is passed on as it is; " PARALLEL_ADVICE, word);
	else if (is_plain_array(line) && MATCHES(word, "*{}*", "*{[.#/1-9]}*", "*{/.}*"))
		fail(EXIT_OK,
		     "warning: only a column's {NAME} is replaced in `%.100s`; use --each or "
		     "--each-row for columns, or `sh -c` with $WITAN_LINE or $WITAN_INDEX",
		     word);
	else if (is_plain_array(line) &&
		 MATCHES(word, "*$SLURM_ARRAY_TASK_ID*", "*$JOB_COMPLETION_INDEX*"))
		fail(EXIT_OK, "warning: the index is in $WITAN_INDEX; use `sh -c` to expand it");
	else if (MATCHES(word, "|", "&&", "||", ">", ">>", "2>&1", "$WITAN_*"))
		fail(EXIT_OK, "warning: `%.100s` is passed on as it is; " USE_SHELL, word);
	else
		return false;
	return true;
}

static void warn_of_options(const struct command_line *line)
{
	const char *array = option_value(line, "--array");
	uint32_t index;

	if (array && text_to_u32(array, &index) == OK && index > 1)
		fail(EXIT_OK,
		     "warning: --array %u runs only the element with that index; for %u elements, "
		     "use `--array 1-%u`",
		     index, index, index);
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--env") &&
		    MATCHES(use->value, "ALL", "ALL,*", "NONE"))
			fail(EXIT_OK, "warning: --env takes one variable; repeat `--env NAME` for "
				      "each one to copy");
	}
}

/* Programs for which such words are ordinary arguments. */
static bool interprets_arguments(const char *program)
{
	const char *slash = strrchr(program, '/');

	return MATCHES(slash ? slash + 1 : program, "find", "xargs", "parallel", "ssh", "expr",
		       "awk", "tr", "cut", "grep");
}

void command_warn_of_syntax(const struct command_line *line)
{
	warn_of_options(line);
	if (line->job_argc == 0)
		return;
	if (!option_is_set(line, "--image")) /* its entry point may take any words */
		warn_of_program(line->job_argv[0]);
	if (interprets_arguments(line->job_argv[0]))
		return;
	for (uint32_t i = 1; i < line->job_argc; i++)
		if (warn_of_argument(line, line->job_argv[i]))
			return;
}

void command_warn_of_local_file(const struct command_line *line)
{
	if (option_is_set(line, "--upload") || option_is_set(line, "--directory") ||
	    option_is_set(line, "--workdir"))
		return;
	for (uint32_t i = 0; i < line->job_argc; i++) {
		const char *word = line->job_argv[i];

		if (word[0] == '/' || !file_is_regular(word))
			continue;
		const bool needs_dot = i == 0 && !strchr(word, '/'); /* or it is sought in PATH */

		fail(EXIT_OK,
		     "warning: `%s` is a file here, but the job starts in an empty directory; to "
		     "send "
		     "it, add `--upload %s`%s",
		     word, word, needs_dot ? ", and put ./ before its name in the command" : "");
		return;
	}
}

/* Looks for common mistakes in the words of a job's command. */
#include "cli/job/submit/command_warnings.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/equivalents.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/text.h"

#define USE_SHELL "no shell is involved, so write `-- sh -c 'COMMAND'`"
#define NOT_UPLOADED                                                                               \
	"warning: `%s` is a file here, but the job starts in an empty directory; to send it, "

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

static void warn_of_program(const struct command_line *line)
{
	const char *program = line->job_argv[0];

	if (MATCHES(program, "/*", "./*") || file_is_regular(program))
		return;
	if (MATCHES(program, "*[ |;<>]*"))
		fail(EXIT_OK, "warning: `%.100s` is taken as one program's name; " USE_SHELL "%s",
		     program, equivalent_script_note(line));
	else if (option_is_pair(program))
		fail(EXIT_OK, "warning: `%.100s` is taken as a program; use `--env %.100s`",
		     program, program);
	else if (MATCHES(program, "module", "source"))
		fail(EXIT_OK,
		     "warning: `%s` needs a shell with the worker's profile; write `-- bash -lc "
		     "'%s ... && COMMAND'`",
		     program, program);
	else if (MATCHES(program, "cd", ".", "export", "for", "ulimit"))
		fail(EXIT_OK, "warning: `%s` is a shell's command; " USE_SHELL "%s", program,
		     equivalent_script_note(line));
}

static const char *base_name(const char *program)
{
	const char *slash = strrchr(program, '/');

	return slash ? slash + 1 : program;
}

/* Programs for which operators and placeholders are ordinary arguments. */
static bool interprets_arguments(const char *program)
{
	return MATCHES(base_name(program), "find", "xargs", "parallel", "ssh", "expr", "test",
		       "[[]", "awk", "tr", "cut", "grep", "sed", "jq");
}

static bool is_shell(const char *program)
{
	return MATCHES(base_name(program), "sh", "bash", "dash", "zsh", "ksh", "csh", "tcsh");
}

/* Whether `word` has a placeholder of GNU parallel or Slurm where a name, or a part of one, starts.
 * Elsewhere, as in ${1} or a{3}, the same characters belong to another language. */
static bool has_placeholder(const char *word)
{
	if (MATCHES(word, "+*", "*find *", "*xargs *", "*parallel *")) /* + starts date's format */
		return false;
	for (const char *at = word; *at; at++)
		if ((at == word || strchr(" /_-", at[-1])) &&
		    MATCHES(at, "{}*", "{[.#/1-9]}*", "{/.}*", "%a", "%a[./]*"))
			return true;
	return false;
}

static bool reads_witan_variable(const struct command_line *line)
{
	for (uint32_t i = 0; i < line->job_argc; i++)
		if (strstr(line->job_argv[i], "WITAN_"))
			return true;
	return false;
}

/* For an array that seems not to know its element. Returns whether it warned. */
static bool warn_of_placeholder(const char *word)
{
	if (has_placeholder(word))
		fail(EXIT_OK,
		     "warning: only a column's {NAME} is replaced in `%.100s`; use --each or "
		     "--each-row for columns, or `sh -c` with $WITAN_LINE or $WITAN_INDEX",
		     word);
	else if (MATCHES(word, "*[${]SLURM_ARRAY_TASK_ID*", "*[${]JOB_COMPLETION_INDEX*"))
		fail(EXIT_OK, "warning: the index is in $WITAN_INDEX; use `sh -c` to expand it");
	else
		return false;
	return true;
}

/* For a word that no shell will read. Returns whether it warned. */
static bool warn_of_operator(const struct command_line *line, uint32_t position)
{
	const char *word = line->job_argv[position];
	const bool may_be_value = line->job_argv[position - 1][0] == '-'; /* sort -t '|' */
	const bool is_operator = !may_be_value && position + 1 < line->job_argc &&
				 MATCHES(word, "|", "&&", "||", ">", ">>");

	if (MATCHES(word, "::::"))
		fail(EXIT_OK, "warning: `%s` is passed on as it is; " PARALLEL_FILE_ADVICE, word);
	else if (MATCHES(word, ":::", ":::+"))
		fail(EXIT_OK, "warning: `%s` is passed on as it is; " PARALLEL_ADVICE, word);
	else if (is_operator || MATCHES(word, "2>&1", "$WITAN_*"))
		fail(EXIT_OK, "warning: `%.100s` is passed on as it is; " USE_SHELL "%s", word,
		     equivalent_script_note(line));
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
		     "use `--array 1-%u`, and for that one `--array %u-%u`",
		     index, index, index, index, index);
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (!strcmp(use->option->name, "--env") &&
		    MATCHES(use->value, "ALL", "ALL,*", "NONE"))
			fail(EXIT_OK, "warning: --env takes one variable; repeat `--env NAME` for "
				      "each one to copy");
	}
}

void command_warn_of_syntax(const struct command_line *line)
{
	const bool has_entry_point = option_is_set(line, "--image"); /* it may take any words */
	const bool may_lack_index = is_plain_array(line) && !reads_witan_variable(line);
	bool may_have_shell = has_entry_point;

	warn_of_options(line);
	if (line->job_argc > 0 && !has_entry_point)
		warn_of_program(line);
	for (uint32_t i = 1; i < line->job_argc; i++) {
		const char *previous = line->job_argv[i - 1];

		if (interprets_arguments(previous))
			return;
		may_have_shell = may_have_shell || is_shell(previous);
		if (may_lack_index && warn_of_placeholder(line->job_argv[i]))
			return;
		if (!may_have_shell && warn_of_operator(line, i))
			return;
	}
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

		if (MATCHES(use->option->name, "--download", "--checkpoint") &&
		    fnmatch(use->value, path, FNM_LEADING_DIR) == 0)
			return true;
	}
	return false;
}

bool command_lacks_file(const struct command_line *line, const char *word)
{
	if (option_is_set(line, "--directory") || option_is_set(line, "--workdir") ||
	    option_is_set(line, "--input"))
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
			fail(EXIT_OK, NOT_UPLOADED "add `--upload %s`%s", word, word,
			     i == 0 ? program_advice(word) : "");
			return;
		}
	}
	if (input_file[0])
		fail(EXIT_OK, NOT_UPLOADED "add `--upload .`", input_file);
}

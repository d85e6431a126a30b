/* Looks for common mistakes in the words of a job's command. */
#include "cli/job/submit/command_checks.h"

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

/* Without columns. sched/job/arrays checks the placeholders of a job that has them. */
static bool is_plain_array(const struct command_line *line)
{
	return option_is_set(line, "--array") || option_is_set(line, "--each-line");
}

static int check_program(const struct command_line *line)
{
	const char *program = line->job_argv[0];

	if (MATCHES(program, "/*", "./*", "{*}") || file_is_regular(program))
		return EXIT_OK;
	if (MATCHES(program, "*[ |;<>]*"))
		return fail(EXIT_USAGE,
			    "`%.100s` would be taken as one program's name; " USE_SHELL "%s",
			    program, equivalent_script_note(line));
	if (option_is_pair(program))
		return fail(EXIT_USAGE, "`%.100s` would be taken as a program; use `--env %.100s`",
			    program, program);
	if (MATCHES(program, "module", "source"))
		return fail(EXIT_USAGE,
			    "`%s` needs a shell with the worker's profile; write `-- bash -lc "
			    "'%s ... && COMMAND'`",
			    program, program);
	if (MATCHES(program, "cd", ".", "export", "for", "ulimit"))
		return fail(EXIT_USAGE, "`%s` is a shell's command; " USE_SHELL "%s", program,
			    equivalent_script_note(line));
	return EXIT_OK;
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

static bool mentions(const struct command_line *line, const char *text)
{
	for (uint32_t i = 0; i < line->job_argc; i++)
		if (strstr(line->job_argv[i], text))
			return true;
	return false;
}

/* For an array that seems not to know its element. */
static bool may_lack_index(const struct command_line *line)
{
	return is_plain_array(line) && !mentions(line, "WITAN_") &&
	       !option_is_set(line, "--each") && !option_is_set(line, "--each-row") &&
	       !option_is_set(line, "--each-file");
}

/* What the user may have taken for a placeholder in the words of a command. */
struct refused_words {
	bool has_line;    /* {line} */
	bool has_foreign; /* those of GNU parallel and Slurm */
	uint32_t end;     /* the latter are ordinary from this position on */
};

static struct refused_words refused_words_of(const struct command_line *line)
{
	struct refused_words refused = {.has_line = option_is_set(line, "--each-line") &&
						    !mentions(line, "WITAN_LINE"),
					.has_foreign = may_lack_index(line)};

	while (refused.end < line->job_argc && !interprets_arguments(line->job_argv[refused.end]))
		refused.end++;
	return refused;
}

/* Whether `text` starts with such a placeholder. `previous` is the character before it, or a space.
 * Except where a name, or a part of one, starts, the same characters belong to another language, as
 * in ${1} or a{3}. */
static bool is_placeholder(const struct refused_words *refused, bool may_be_foreign, char previous,
			   const char *text)
{
	if (refused->has_line && previous != '$' && previous != '\\' &&
	    text_has_prefix(text, "{line}"))
		return true;
	return may_be_foreign && strchr(" /_-", previous) && strchr("{%", text[0]) &&
	       MATCHES(text, "{}*", "{[.#/1-9]}*", "{/.}*", "%a", "%a[./]*");
}

static bool may_have_foreign(const struct refused_words *refused, uint32_t position,
			     const char *word)
{
	/* + starts date's format. JSON and programming languages have {} of their own. */
	return refused->has_foreign && position > 0 && position < refused->end &&
	       !MATCHES(word, "+*", "*find *", "*xargs *", "*parallel *", "*\":*", "*[[:alpha:]](*",
			"* = {}*");
}

void command_remove_escapes(const struct command_line *line, char **words)
{
	const struct refused_words refused = refused_words_of(line);

	for (uint32_t i = 0; i < line->job_argc; i++) {
		const bool may_be_foreign = may_have_foreign(&refused, i, words[i]);
		char *end = words[i], previous = ' ';

		for (const char *at = words[i]; *at; at++) {
			const bool is_escape =
				*at == '\\' && at[1] &&
				is_placeholder(&refused, may_be_foreign, previous, at + 1);

			previous = *at;
			if (!is_escape)
				*end++ = previous;
		}
		*end = '\0';
	}
}

static int check_placeholders(const struct command_line *line, const struct refused_words *refused,
			      uint32_t position)
{
	const char *word = line->job_argv[position];
	const bool may_be_foreign = may_have_foreign(refused, position, word);

	for (const char *at = word; *at; at++)
		if (is_placeholder(refused, may_be_foreign, at > word ? at[-1] : ' ', at))
			return fail(
				EXIT_USAGE,
				"only a column's {NAME} is replaced in `%.100s`; use --each, "
				"--each-row or --each-file for columns, or `sh -c` with "
				"\"$WITAN_LINE\" or $WITAN_INDEX. To pass it as written, put \\ "
				"before its %c, in single quotes",
				word, *at);
	if (may_be_foreign && !option_is_set(line, "--env") &&
	    MATCHES(word, "*[${]SLURM_ARRAY_TASK_ID*", "*[${]JOB_COMPLETION_INDEX*"))
		return fail(EXIT_USAGE, "the index is in $WITAN_INDEX; use `sh -c` to expand it");
	return EXIT_OK;
}

/* For a word that no shell will read. */
static int check_operator(const struct command_line *line, uint32_t position)
{
	const char *word = line->job_argv[position];
	const bool may_be_value = line->job_argv[position - 1][0] == '-'; /* sort -t '|' */
	const bool is_operator = !may_be_value && position + 1 < line->job_argc &&
				 MATCHES(word, "|", "&&", "||", ">", ">>");

	if (MATCHES(word, "::::"))
		return fail(EXIT_USAGE, "`%s` would be passed on as it is; " PARALLEL_FILE_ADVICE,
			    word);
	if (MATCHES(word, ":::", ":::+"))
		return fail(EXIT_USAGE, "`%s` would be passed on as it is; " PARALLEL_ADVICE, word);
	if (is_operator || MATCHES(word, "2>&1", "$WITAN_*"))
		return fail(EXIT_USAGE,
			    "`%.100s` would be passed on as it is; " USE_SHELL "%s. If the program "
			    "needs this word, quote it within that script",
			    word, equivalent_script_note(line));
	return EXIT_OK;
}

static int check_options(const struct command_line *line)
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
		const char *name = use->option->name;

		if (!strcmp(name, "--env") && MATCHES(use->value, "ALL", "ALL,*", "NONE"))
			return fail(EXIT_USAGE, "--env takes one variable; repeat `--env NAME` for "
						"each one to copy");
		if (option_is_set(line, "--each-line") && use->option->value &&
		    MATCHES(use->value, "{line}*", "*[!$\\\\]{line}*") &&
		    (strcmp(name, "--env") != 0 || !strchr(use->value, ' ')))
			return fail(EXIT_USAGE,
				    "{line} is not replaced in `%s %.100s`; for a column, use "
				    "--each-row or --each-file",
				    name, use->value);
	}
	return EXIT_OK;
}

int command_check_syntax(const struct command_line *line)
{
	const bool has_entry_point = option_is_set(line, "--image"); /* it may take any words */
	const struct refused_words refused = refused_words_of(line);
	bool may_have_shell = has_entry_point;
	int code = check_options(line);

	if (code == EXIT_OK && line->job_argc > 0 && !has_entry_point)
		code = check_program(line);
	for (uint32_t i = 0; i < line->job_argc && code == EXIT_OK; i++) {
		code = check_placeholders(line, &refused, i);
		if (code == EXIT_OK && i > 0 && i < refused.end && !may_have_shell)
			code = check_operator(line, i);
		may_have_shell = may_have_shell || is_shell(line->job_argv[i]);
	}
	return code;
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

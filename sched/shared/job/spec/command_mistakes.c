/* Looks for common mistakes in the words of a job's command. */
#include "sched/shared/job/spec/command_mistakes.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define LINE_PLACEHOLDER "{line}"

static bool is_one_of(const char *word, const char *const *patterns)
{
	for (; *patterns; patterns++)
		if (fnmatch(*patterns, word, 0) == 0)
			return true;
	return false;
}

#define MATCHES(word, ...) is_one_of((word), (const char *const[]){__VA_ARGS__, NULL})

/* --- Programs --- */

static enum command_mistake_kind check_program(const char *program)
{
	if (MATCHES(program, "/*", "./*", "{*}"))
		return COMMAND_IS_RIGHT;
	if (MATCHES(program, "*[ |;<>]*"))
		return COMMAND_IN_ONE_WORD;
	if (MATCHES(program, "[!=]*=*"))
		return COMMAND_STARTS_WITH_ASSIGNMENT;
	if (MATCHES(program, "module", "source"))
		return COMMAND_NEEDS_PROFILE;
	if (MATCHES(program, "cd", ".", "export", "for", "ulimit"))
		return COMMAND_IS_BUILTIN;
	return COMMAND_IS_RIGHT;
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

/* --- Arguments --- */

static bool mentions(const char *const *words, uint32_t count, const char *text)
{
	for (uint32_t i = 0; i < count; i++)
		if (strstr(words[i], text))
			return true;
	return false;
}

static bool has_line_placeholder(struct bytes text)
{
	for (size_t i = 0; i < text.len; i++) {
		const bool is_quoted =
			i > 0 && (text.data[i - 1] == '$' || text.data[i - 1] == '\\');

		if (!is_quoted && bytes_has_prefix(bytes_of(text.data + i, text.len - i),
						   BYTES(LINE_PLACEHOLDER)))
			return true;
	}
	return false;
}

/* Those of GNU parallel and Slurm. Except where a name, or a part of one, starts, the same characters
 * belong to another language, as in ${1} or a{3}. */
static bool has_foreign_placeholder(const char *word)
{
	for (const char *at = word; *at; at++) {
		const bool starts_name = at == word || strchr(" /_-", at[-1]);
		char start[sizeof("{/.}")];

		if (!starts_name || !strchr("{%", *at))
			continue;
		snprintf(start, sizeof(start), "%.4s", at);
		if (MATCHES(start, "{}*", "{[.#/1-9]}*", "{/.}", "%a", "%a[./]*"))
			return true;
	}
	return false;
}

static enum command_mistake_kind check_foreign_words(const char *word,
						     const struct command_facts *facts)
{
	/* + starts date's format. JSON and programming languages have {} of their own. */
	if (MATCHES(word, "+*", "*find *", "*xargs *", "*parallel *", "*\":*", "*[[:alpha:]](*",
		    "* = {}*"))
		return COMMAND_IS_RIGHT;
	if (has_foreign_placeholder(word))
		return COMMAND_HAS_PLACEHOLDER;
	if (!facts->has_variables &&
	    MATCHES(word, "*[${]SLURM_ARRAY_TASK_ID*", "*[${]JOB_COMPLETION_INDEX*"))
		return COMMAND_HAS_FOREIGN_INDEX;
	return COMMAND_IS_RIGHT;
}

/* For a word that no shell will read. */
static enum command_mistake_kind check_operator(const char *previous, const char *word,
						bool is_last)
{
	const bool may_be_value = previous[0] == '-'; /* sort -t '|' */
	const bool is_operator =
		!may_be_value && !is_last && MATCHES(word, "|", "&&", "||", ">", ">>");

	if (MATCHES(word, "::::"))
		return COMMAND_HAS_PARALLEL_FILE;
	if (MATCHES(word, ":::", ":::+"))
		return COMMAND_HAS_PARALLEL_LIST;
	if (is_operator || MATCHES(word, "2>&1", "$WITAN_*"))
		return COMMAND_HAS_OPERATOR;
	return COMMAND_IS_RIGHT;
}

struct command_mistake command_find_mistake(const char *const *words, uint32_t count,
					    const struct command_facts *facts)
{
	const bool lacks_line = facts->has_lines && !mentions(words, count, "WITAN_LINE");
	const bool lacks_index = facts->is_plain_array && !mentions(words, count, "WITAN_");
	bool may_have_operators = facts->has_image || facts->words_are_parsed;
	bool is_interpreted = false;

	for (uint32_t i = 0; i < count; i++) {
		enum command_mistake_kind kind = COMMAND_IS_RIGHT;

		is_interpreted = is_interpreted || interprets_arguments(words[i]);
		const bool is_plain_argument = i > 0 && !is_interpreted;

		if (i == 0 && !facts->has_image && !facts->program_is_file)
			kind = check_program(words[i]);
		if (kind == COMMAND_IS_RIGHT && lacks_line &&
		    has_line_placeholder(bytes_str(words[i])))
			kind = COMMAND_HAS_PLACEHOLDER;
		if (kind == COMMAND_IS_RIGHT && is_plain_argument && lacks_index)
			kind = check_foreign_words(words[i], facts);
		if (kind == COMMAND_IS_RIGHT && is_plain_argument && !may_have_operators)
			kind = check_operator(words[i - 1], words[i], i + 1 == count);
		if (kind != COMMAND_IS_RIGHT)
			return (struct command_mistake){kind, words[i]};
		may_have_operators = may_have_operators || is_shell(words[i]);
	}
	return (struct command_mistake){COMMAND_IS_RIGHT, NULL};
}

/* --- Encoded commands --- */

static const char *const advice_for[] = {
	[COMMAND_IN_ONE_WORD] = "would be taken as one program's name; give its arguments as "
				"separate words, or use `sh -c`",
	[COMMAND_STARTS_WITH_ASSIGNMENT] = "would be taken as a program; set a variable with `env`",
	[COMMAND_NEEDS_PROFILE] = "needs a shell with the worker's profile; use `bash -lc`",
	[COMMAND_IS_BUILTIN] = "is a shell's command, and no shell is involved; use `sh -c`",
	[COMMAND_HAS_OPERATOR] =
		"would be passed on as it is, because no shell is involved; use `sh -c`. If the "
		"program needs this word, quote it within that script",
	[COMMAND_HAS_PARALLEL_LIST] = "would be passed on as it is; use `each`",
	[COMMAND_HAS_PARALLEL_FILE] = "would be passed on as it is; use `each_line`",
	[COMMAND_HAS_PLACEHOLDER] =
		"has a placeholder that is not replaced; use `each` or `each_row` for columns, or "
		"a shell with \"$WITAN_LINE\" or $WITAN_INDEX. To pass it as written, use a shell, "
		"and put \\ before it",
	[COMMAND_HAS_FOREIGN_INDEX] =
		"reads a variable that is not set; the index is in $WITAN_INDEX",
};

struct command_facts command_facts_of(const struct job_spec *spec)
{
	const bool has_columns = spec->columns.len > 0;
	struct unpack u;

	return (struct command_facts){.is_plain_array = spec->array.step > 0 && !has_columns,
				      .has_lines = spec->lines.count > 0 && !has_columns,
				      .has_image = spec->exec_options.image.reference[0] != '\0',
				      .has_variables = unpack_init_array(&u, spec->env) > 0};
}

bool command_check(struct bytes command, const struct command_facts *facts,
		   char advice[COMMAND_MISTAKE_TEXT_MAX])
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, command);
	char **words = must_calloc(count + 1, sizeof(*words));

	for (uint32_t i = 0; i < count; i++) {
		const struct bytes word = unpack_text(&u, JOB_TEXT_MAX);

		words[i] = must_strndup(word.len > 0 ? (const char *)word.data : "", word.len);
	}
	const struct command_mistake mistake =
		command_find_mistake((const char *const *)words, count, facts);

	if (mistake.kind != COMMAND_IS_RIGHT) {
		snprintf(advice, COMMAND_MISTAKE_TEXT_MAX, "`%.*s` %s",
			 BYTES_ARG(text_prefix(bytes_str(mistake.word), 60)),
			 advice_for[mistake.kind]);
		text_sanitize(advice, false);
	}
	for (uint32_t i = 0; i < count; i++)
		free(words[i]);
	free(words);
	return mistake.kind == COMMAND_IS_RIGHT;
}

bool command_check_job(const struct job_spec *spec, char advice[COMMAND_MISTAKE_TEXT_MAX])
{
	const struct command_facts facts = command_facts_of(spec);
	/* The tasks of a multi-node job share one step. */
	const uint32_t count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);

	for (uint32_t i = 0; i < count; i++)
		if (!command_check(job_spec_step(spec, i).command, &facts, advice))
			return false;
	return true;
}

/* --- Attributes --- */

bool attribute_has_line_placeholder(struct bytes value, bool is_variable)
{
	const bool may_be_code = is_variable && bytes_before(value, ' ').len < value.len;

	return !may_be_code && has_line_placeholder(value);
}

bool indexes_look_like_count(struct bytes indexes, uint32_t *index)
{
	char digits[16];

	return bytes_to_string(bytes_before(indexes, '%'), digits, sizeof(digits)) &&
	       text_to_u32(digits, index) == OK && *index > 1;
}

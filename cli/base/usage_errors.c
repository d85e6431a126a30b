/* Chooses the advice for a mistake: a known equivalent, else the correction of a typo, else a list
 * of what the command does take. */
#include "cli/base/usage_errors.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/equivalents.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "sched/shared/job/spec/attribute.h"

#define NAMES_MAX           (128u + SETTING_COUNT) /* more than any command has options */
#define LISTED_OPTIONS_MAX  16u
#define WORD_MAX            128u

#define ADVISE(advice, ...) text_append((advice).s, sizeof((advice).s), __VA_ARGS__)

struct name_list {
	const char *names[NAMES_MAX + 1]; /* NULL-terminated */
	size_t count;
};

static void add_name(struct name_list *list, const char *name)
{
	if (list->count < NAMES_MAX)
		list->names[list->count++] = name;
}

/* `PREFIXa`, `PREFIXb` or `PREFIXc` */
static void append_names(struct advice *advice, const char *prefix, const struct name_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		const char *separator = i + 1 < list->count ? ", " : " or ";

		ADVISE(*advice, "%s`%s%s`", i > 0 ? separator : "", prefix, list->names[i]);
	}
}

/* The names that `word` misspells or abbreviates. */
static struct advice suggest(const char *word, const char *prefix, const struct name_list *list)
{
	const char *correction = suggest_correction(word, list->names);
	struct name_list found = {0};
	struct advice advice = {""};

	for (size_t i = 0; strlen(word) > 1 && i < list->count; i++)
		if (text_has_prefix(list->names[i], word))
			add_name(&found, list->names[i]);
	if (correction && found.count <= 1)
		found = (struct name_list){.names = {correction}, .count = 1};
	if (found.count == 0 || found.count > LISTED_OPTIONS_MAX)
		return advice;
	ADVISE(advice, "did you mean ");
	append_names(&advice, prefix, &found);
	ADVISE(advice, "?");
	return advice;
}

static struct command_text path_of(const struct command_line *line)
{
	return command_path(line->root, line->command);
}

static bool is_local_program(const char *word)
{
	const char *directories = getenv("PATH");
	char path[PATH_MAX];

	if (strchr(word, '/'))
		return access(word, X_OK) == 0;
	for (struct bytes rest = bytes_str(directories ? directories : ""); rest.len > 0;) {
		const struct bytes directory = bytes_split(rest, ':', &rest);

		snprintf(path, sizeof(path), "%.*s/%s", BYTES_ARG(directory), word);
		if (word[0] && access(path, X_OK) == 0)
			return true;
	}
	return false;
}

/* --- commands and subcommands --- */

/* For a word such as `drain`, which is a subcommand. */
static struct advice advise_parents(const struct command_topic *topics, const char *word)
{
	struct advice advice = {""};

	for (const struct command_topic *topic = topics; topic->title; topic++)
		for (const struct command *const *root = topic->commands; *root; root++)
			if (!(*root)->hidden && command_find_subcommand(*root, word))
				ADVISE(advice, "%s`witan %s %s`", advice.s[0] ? " or " : "use ",
				       (*root)->name, word);
	return advice;
}

int usage_fail_command(const struct command_topic *topics, const char *word, const char *next)
{
	struct name_list commands = {0};
	char both[WORD_MAX];

	snprintf(both, sizeof(both), "%s/%s", word, next);
	struct advice advice = equivalent_find(EQUIVALENT_COMMAND, NULL, both);

	if (!advice.s[0])
		advice = equivalent_find(EQUIVALENT_COMMAND, NULL, word);
	for (const struct command_topic *topic = topics; topic->title; topic++)
		for (const struct command *const *root = topic->commands; *root; root++)
			if (!(*root)->hidden)
				add_name(&commands, (*root)->name);
	if (!advice.s[0])
		advice = advise_parents(topics, word);
	if (!advice.s[0])
		advice = suggest(word, "", &commands);
	if (!advice.s[0] && is_local_program(word))
		ADVISE(advice, "to run it as a job, use `witan run -- %s ...`", word);
	return fail(EXIT_USAGE, "unknown command `%s`; %s", word,
		    advice.s[0] ? advice.s : "`witan help` lists the commands");
}

static struct name_list list_subcommands(const struct command *root)
{
	struct name_list subcommands = {0};

	for (const struct command *sub = root->subcommands; sub->name; sub++)
		add_name(&subcommands, sub->name);
	return subcommands;
}

static void append_subcommands(struct advice *advice, const struct command *root)
{
	const struct name_list subcommands = list_subcommands(root);

	ADVISE(*advice, "start with ");
	append_names(advice, "", &subcommands);
	ADVISE(*advice, ", and see `witan help %s`", root->name);
}

int usage_fail_subcommand(const struct command_line *line, const char *word)
{
	const struct command *root = line->root;
	const struct name_list subcommands = list_subcommands(root);
	struct advice advice = {""};
	char prefix[WORD_MAX];

	if (word && word[0] == '-')
		return usage_fail_option(line, word);
	snprintf(prefix, sizeof(prefix), "witan %s ", root->name);
	if (word)
		advice = equivalent_find(EQUIVALENT_SUBCOMMAND, line, word);
	if (word && !advice.s[0] && equivalent_subcommand(root, word))
		ADVISE(advice, "use `%s%s`", prefix, equivalent_subcommand(root, word));
	if (word && !advice.s[0])
		advice = suggest(word, prefix, &subcommands);
	/* The verbs that other tools have for their jobs, as in `service scale`. */
	if (word && !advice.s[0] && (!strcmp(root->name, "job") || !strcmp(root->name, "service")))
		advice = equivalent_find(EQUIVALENT_COMMAND, NULL, word);
	if (!advice.s[0])
		append_subcommands(&advice, root);
	return word ? fail(EXIT_USAGE, "unknown subcommand `%s`; %s", word, advice.s)
		    : fail(EXIT_USAGE, "missing subcommand; %s", advice.s);
}

/* --- arguments --- */

static bool has_word(const struct command_line *line, const char *word)
{
	for (int i = 0; i < line->word_count; i++)
		if (!strcmp(line->words[i], word))
			return true;
	return false;
}

/* The word that the parser took for the optional JOB argument although it names no job, or NULL. */
static const char *false_job_argument(const struct command_line *line)
{
	if (!line->command->takes_job_command || line->argument_count == 0)
		return NULL;
	const uint32_t last = line->argument_count - 1;
	const char *word = line->arguments[last];

	if (!line->command->arguments[last].optional || option_is_job_source(word))
		return NULL;
	/* A command without --file takes a job file of any name. */
	return !option_is_known(line, "--file") && file_exists(word) ? NULL : word;
}

/* The option just before the argument at `position`, or NULL. */
static const struct option_use *option_before(const struct command_line *line, uint32_t position)
{
	for (uint32_t i = line->option_count; i > 0; i--) {
		const struct option_use *use = &line->options[i - 1];

		if (use->arguments_before == position && !use->option->global)
			return use;
	}
	return NULL;
}

static bool is_another_value(const struct option_use *use, const char *word)
{
	return use->option->max_count && option_is_pair(use->value) == option_is_pair(word);
}

static struct advice advise_on_extra_value(const struct option_use *use, const char *word)
{
	const char *name = use->option->name;
	struct advice advice = {""};

	if (!use->option->value)
		ADVISE(advice, "%s takes no value", name);
	else if (!strcmp(name, "--each") && !option_is_pair(use->value))
		ADVISE(advice,
		       "write the name, = and all values with commas, as in `--each "
		       "%.64s=%.100s,...`",
		       use->value, word);
	else if (!strcmp(name, "--each"))
		ADVISE(advice, "join the values with commas, as in `--each seed=1,2,3`");
	else if (is_another_value(use, word))
		ADVISE(advice, "%s takes one value, so repeat it: `%s %.100s %s %.100s`", name,
		       name, use->value, name, word);
	else
		ADVISE(advice, "%s takes one value; quote it if it has spaces or wildcards", name);
	return advice;
}

static bool has_suffix(const char *word, const char *suffix)
{
	const char *dot = strrchr(word, '.');

	return dot && !strcmp(dot, suffix);
}

static bool names_script(const char *word)
{
	if (word[0] == '/' || strchr(word, ' '))
		return false;
	return file_is_regular(word) || text_has_prefix(word, "./") || has_suffix(word, ".sh") ||
	       has_suffix(word, ".py");
}

/* What to write before `word` to run it in the job's directory. */
static const char *script_prefix(const char *word)
{
	if (access(word, X_OK) == 0 || text_has_prefix(word, "./"))
		return strchr(word, '/') ? "" : "./";
	return has_suffix(word, ".py") ? "python3 " : "sh ";
}

static struct advice advise_on_script(const struct command_line *line, const char *word)
{
	const struct command_text path = path_of(line);
	AUTO_BUFFER text = BUFFER_INIT(1u << 20);
	struct advice advice = {""};

	if (file_read(word, &text) == OK && text.len > 0 &&
	    memmem(text.data, text.len, "\n#SBATCH", strlen("\n#SBATCH")))
		ADVISE(advice,
		       "for its #SBATCH lines, use `sbatch %s` from the package witan-slurm; "
		       "otherwise ",
		       word);
	ADVISE(advice, "send the file and put -- before the job's command: ");
	ADVISE(advice, "`witan %s --upload %s -- %s%s`", path.s, word, script_prefix(word), word);
	if (text.len > 0 && memmem(text.data, text.len, "[job]", strlen("[job]")) &&
	    option_is_known(line, "--file"))
		snprintf(advice.s, sizeof(advice.s),
			 "for a job file not named *.job, use `--file %.200s`", word);
	return advice;
}

/* The line has no `--`, and `word` is where the job's command seems to start. */
static struct advice advise_on_separator(const struct command_line *line, const char *word)
{
	const bool lacks_image =
		option_is_known(line, "--image") && !option_is_set(line, "--image");
	const bool is_one_word = !strchr(word, ' ');
	struct advice advice = {""};

	if (option_is_known(line, "--upload") && names_script(word))
		return advise_on_script(line, word);
	ADVISE(advice, "put -- before the job's command: `witan %s", path_of(line).s);
	if (line->command->arguments[0].name && !line->command->arguments[0].optional)
		ADVISE(advice, " %s", line->command->arguments[0].name);
	ADVISE(advice, is_one_word ? " [OPTIONS] -- %.100s ...`" : " [OPTIONS] -- sh -c '%.100s'`",
	       word);
	if (!is_one_word)
		ADVISE(advice, "%s", equivalent_script_note(line));
	if (option_is_known(line, "--each-line") && has_word(line, "::::"))
		ADVISE(advice, "; instead of ::::, " PARALLEL_FILE_ADVICE);
	else if (option_is_known(line, "--each-line") && has_word(line, ":::"))
		ADVISE(advice, "; instead of :::, " PARALLEL_ADVICE);
	else if (lacks_image && is_one_word && !is_local_program(word))
		ADVISE(advice, "; for a container image, write `--image %.100s -- COMMAND`", word);
	return advice;
}

/* The command's own options, unless they are too many to list. */
static void append_options(struct advice *advice, const struct command_line *line)
{
	const struct command_option *option;
	struct name_list options = {0};

	for (size_t i = 0; (option = command_option_at(line->command, i)); i++)
		if (!option->hidden)
			add_name(&options, option->name);
	if (options.count > 0 && options.count <= LISTED_OPTIONS_MAX) {
		ADVISE(*advice, "it takes ");
		append_names(advice, "", &options);
		ADVISE(*advice, "%s; ",
		       line->root->settings == SETTINGS_CLIENT
			       ? ""
			       : ", and any setting as --NAME=VALUE");
	}
	ADVISE(*advice, "see `witan help %s`", path_of(line).s);
}

/* For KEY=VALUE, as scontrol takes it, where the command has the option --key. */
static struct advice advise_on_pair(const struct command_line *line, const char *word)
{
	const int key_len = (int)strcspn(word, "=");
	struct advice advice = {""};
	char name[WORD_MAX];

	snprintf(name, sizeof(name), "--%.*s", key_len, word);
	for (char *at = name; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (option_is_pair(word) && option_is_known(line, name))
		ADVISE(advice, "write it as an option: `%s %.100s`", name, word + key_len + 1);
	return advice;
}

static struct advice advise_on_argument(const struct command_line *line, const char *word,
					uint32_t position)
{
	const struct option_use *before = option_before(line, position);
	const char *cron = option_value(line, "--cron");
	struct advice advice = {""};

	if (cron && cron[0] != '@' && !strchr(cron, ' ')) {
		ADVISE(advice, "quote the schedule, as in `--cron '0 3 * * *'`");
		return advice;
	}
	advice = equivalent_find(EQUIVALENT_ARGUMENT, line, word);
	if (line->command->takes_job_command && !has_word(line, "--") &&
	    (!advice.s[0] || is_local_program(word) || has_suffix(word, ".sh")))
		return advise_on_separator(line, word);
	if (before && is_another_value(before, word))
		return advise_on_extra_value(before, word);
	if (advice.s[0])
		return advice;
	advice = advise_on_pair(line, word);
	if (advice.s[0])
		return advice;
	if (before)
		return advise_on_extra_value(before, word);
	if (option_is_known(line, "--image"))
		ADVISE(advice,
		       "use `--name %.64s` for the job's name, or `--image %.64s` for an image",
		       word, word);
	else
		append_options(&advice, line);
	return advice;
}

int usage_fail_argument(const struct command_line *line, const char *word)
{
	const char *earlier = false_job_argument(line);
	const uint32_t position = line->argument_count - (earlier ? 1 : 0);

	if (earlier)
		word = earlier;
	return fail(EXIT_USAGE, "unexpected argument `%s`; %s", word,
		    advise_on_argument(line, word, position).s);
}

int usage_fail_missing_argument(const struct command_line *line,
				const struct command_argument *argument)
{
	static const char *const listings[] = {
		[VALUE_JOB] = "jobs --all",         [VALUE_ACTIVE_JOB] = "jobs",
		[VALUE_MEMBER] = "members",         [VALUE_WORKER] = "workers",
		[VALUE_GROUP] = "group list",       [VALUE_SERVICE] = "service list",
		[VALUE_CALENDAR] = "calendar list", [VALUE_QUERY] = NULL,
	};
	struct advice advice = {""};

	if (listings[argument->kind])
		ADVISE(advice, "`witan %s` lists them", listings[argument->kind]);
	else
		ADVISE(advice, "see `witan help %s`", path_of(line).s);
	return fail(EXIT_USAGE, "missing argument `%s` (%s); %s", argument->name, argument->help,
		    advice.s);
}

/* --- options --- */

/* Without their dashes. */
static void list_long_options(const struct command_line *line, struct name_list *list)
{
	const struct command_option *option;

	add_name(list, "help");
	for (size_t i = 0; (option = command_option_at(line->command, i)); i++)
		if (!option->hidden)
			add_name(list, option->name + 2);
	if (line->root->settings == SETTINGS_CLIENT)
		for (option = connection_options; option->name; option++)
			add_name(list, option->name + 2);
	else
		for (enum setting_id id = 0; id < SETTING_COUNT; id++)
			add_name(list, config_setting(id)->name);
}

/* For an option of `witan run` that this command takes only from a job file. */
static struct advice advise_on_job_attribute(const struct command_line *line, const char *name)
{
	struct advice advice = {""};

	if (!line->command->takes_job_command || !option_is_known(line, "--set"))
		return advice;
	for (const struct job_attribute *a = job_attributes; a->name && !advice.s[0]; a++)
		if (!strcmp(job_attribute_flag(a).s, name) && job_attribute_key(a)[0])
			ADVISE(advice,
			       "`witan %s` takes it only from a job file: write `%s = VALUE` and "
			       "`run = COMMAND` under [job], and give that file instead of the "
			       "command",
			       path_of(line).s, job_attribute_key(a));
	return advice;
}

static struct advice advise_on_option(const struct command_line *line, const char *word)
{
	struct name_list options = {0};
	char name[WORD_MAX];

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(word, "="), word);
	struct advice advice = advise_on_job_attribute(line, name);

	list_long_options(line, &options);
	if (!advice.s[0])
		advice = equivalent_find(EQUIVALENT_OPTION, line, name);
	if (!advice.s[0] && !option_is_help(word))
		advice = suggest(name + strspn(name, "-"), "--", &options);
	if (!advice.s[0] && name[1] && name[1] != '-') { /* with a value or more letters: -j4 */
		name[2] = '\0';
		if (option_is_known(line, name) && word[2])
			ADVISE(advice, "write %s as a word of its own", name);
		else
			advice = equivalent_find(EQUIVALENT_OPTION, line, name);
	}
	if (!advice.s[0] && line->command->subcommands) {
		append_subcommands(&advice, line->root);
	} else if (!advice.s[0]) {
		append_options(&advice, line);
		ADVISE(advice, ", or leave it out");
	}
	return advice;
}

int usage_fail_option(const struct command_line *line, const char *word)
{
	/* Then the option probably belongs to the job's command. */
	if (false_job_argument(line))
		return usage_fail_argument(line, word);
	return fail(EXIT_USAGE, "unknown option `%s`; %s", word, advise_on_option(line, word).s);
}

int usage_fail_missing_option(const struct command_line *line, const struct command_option *option)
{
	return fail(EXIT_USAGE, "missing option `%s`; add `%s %s` (%s), and see `witan help %s`",
		    option->name, option->name, option->value ? option->value : "",
		    option->choices ? command_choices(option).s : option->help, path_of(line).s);
}

/* --- values --- */

static void advise_on_value(const struct command_line *line, const char *name, const char *value)
{
	char pair[2 * WORD_MAX];

	snprintf(pair, sizeof(pair), "%s=%s", name, value);
	const struct advice advice = equivalent_find(EQUIVALENT_VALUE, line, pair);

	if (advice.s[0])
		fail(EXIT_USAGE, "%s", advice.s);
}

void usage_advise_on_values(const struct command_line *line)
{
	const struct command_argument *first = &line->command->arguments[0];

	for (uint32_t i = 0; i < line->option_count; i++)
		advise_on_value(line, line->options[i].option->name, line->options[i].value);
	if (line->argument_count == 0)
		return;
	const char *word = line->arguments[0];
	const bool is_job = first->kind == VALUE_JOB || first->kind == VALUE_ACTIVE_JOB;
	const bool is_node = first->kind == VALUE_MEMBER || first->kind == VALUE_WORKER;

	if ((is_job || is_node) && option_is_pair(word)) /* as in JobId=7 or NodeName=w1 */
		fail(EXIT_USAGE, "write `%.64s` alone, without `%.*s=`", strchr(word, '=') + 1,
		     (int)strcspn(word, "="), word);
	else if (is_job)
		advise_on_value(line, "ID", word);
}

/* The command-line parser. */
#include "cli/base/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/usage_errors.h"
#include "core/base/must.h"
#include "core/base/text.h"

const struct command_option connection_options[] = {
	{.name = "--socket",
	 .value = "PATH",
	 .kind = VALUE_FILE,
	 .help = "Socket of the local node (default: $WITAN_SOCKET, or the installed node's)"},
	{.name = "--config",
	 .value = "FILE",
	 .kind = VALUE_FILE,
	 .help = "Configuration file (default: $WITAN_CONFIG, or /etc/witan/witan.conf)"},
	{.name = "--data_dir",
	 .alias = "--data-dir",
	 .value = "PATH",
	 .kind = VALUE_FILE,
	 .help = "Use the socket in this data directory"},
	{.name = "--address",
	 .value = "LIST",
	 .help = "Remote schedulers to try in turn, as HOST, HOST:PORT or https URL; or `local` "
		 "(default: $WITAN_ADDRESS, or the saved login's)"},
	{.name = "--ca-fingerprint",
	 .value = "HASH",
	 .help = "Trust the cluster CA with this fingerprint (default: $WITAN_CA_FINGERPRINT)"},
	{.name = "--ca-file",
	 .value = "FILE",
	 .kind = VALUE_FILE,
	 .help = "Trust these CAs instead of the system's (default: $WITAN_CA_FILE)"},
	NO_WAIT_OPTION,
	{0},
};

struct parser {
	struct command_line *line;
	const char **words; /* those still to be parsed */
	int word_count;
};

/* --- matching --- */

/* Returns the index of the terminating NULL if `value` is not a choice. */
static uint32_t find_choice(const struct command_option *option, struct bytes value)
{
	uint32_t i = 0;

	while (option->choices[i] && !bytes_equal(bytes_str(option->choices[i]), value))
		i++;
	return i;
}

static bool is_choice(const struct command_option *option, const char *value)
{
	return option->choices && option->choices[find_choice(option, bytes_str(value))];
}

static bool matches_spelling(const struct command_option *option, const char *spelling,
			     const char *word, const char **value)
{
	size_t len = strlen(spelling);

	*value = NULL;
	if (strncmp(word, spelling, len) != 0)
		return false;
	if (word[len] == '=')
		*value = word + len + 1;
	else if (len == 2 && is_choice(option, word + len))
		*value = word + len;
	return *value || word[len] == '\0';
}

bool option_matches(const struct command_option *option, const char *word, const char **value)
{
	return matches_spelling(option, option->name, word, value) ||
	       (option->alias && matches_spelling(option, option->alias, word, value));
}

const struct command_option *connection_option_find(const char *word, const char **value)
{
	for (const struct command_option *option = connection_options; option->name; option++)
		if (option->value && option_matches(option, word, value))
			return option;
	return NULL;
}

bool option_is_help(const char *word)
{
	return !strcmp(word, "--help") || !strcmp(word, "-h");
}

bool option_is_pair(const char *value)
{
	return value[0] != '=' && strchr(value, '=');
}

bool option_is_job_source(const char *word)
{
	const char *suffix = strrchr(word, '.');

	return text_has_prefix(word, SERVICE_PREFIX) || !strcmp(word, "-") ||
	       (suffix && suffix != word && !strcmp(suffix, ".job"));
}

static bool has_verbatim_argument(const struct command *command)
{
	for (const struct command_argument *argument = command->arguments; argument->name;
	     argument++)
		if (argument->verbatim)
			return true;
	return false;
}

static const struct command_option *match_option(const struct command_line *line, const char *word,
						 const char **value)
{
	static const struct command_option no_wait = NO_WAIT_OPTION;
	static const struct command_option no_wait_in_place = {.name = "--no-wait"};
	const struct command_option *option;

	for (size_t i = 0; (option = command_option_at(line->command, i)); i++)
		if (option_matches(option, word, value))
			return option;
	/* As a global option, it would be taken out of a verbatim argument's place. */
	if (line->root->settings == SETTINGS_CLIENT && option_matches(&no_wait, word, value))
		return has_verbatim_argument(line->command) ? &no_wait_in_place : &no_wait;
	return NULL;
}

bool option_is_known(const struct command_line *line, const char *name)
{
	const char *value;

	return match_option(line, name, &value) ||
	       (line->root->settings == SETTINGS_CLIENT && connection_option_find(name, &value));
}

/* --- values that look like options --- */

static bool takes_next_word(const struct command *command, const char *word)
{
	const struct command_option *option;
	const char *value;

	for (size_t i = 0; command && (option = command_option_at(command, i)); i++)
		if (option_matches(option, word, &value))
			return option->value && !value;
	return false;
}

/* The command that applies after the positional `word`. NULL if there is none. */
static const struct command *descend(const struct command_topic *topics,
				     const struct command *command, const char *word)
{
	if (!command)
		return command_find(topics, word);
	const struct command *sub = command_find_subcommand(command, word);

	return !sub ? command : sub->same_as ? sub->same_as : sub;
}

static void join_words(int *argc, char **argv, int i)
{
	char *joined;
	int len = asprintf(&joined, "%s=%s", argv[i], argv[i + 1]);

	must(len > 0);
	argv[i] = joined;
	--*argc;
	memmove(&argv[i + 1], &argv[i + 2], (size_t)(*argc - i) * sizeof(*argv));
}

void options_attach_values(const struct command_topic *topics, int *argc, char **argv)
{
	const struct command *command = NULL;

	for (int i = 1; i + 1 < *argc && strcmp(argv[i], "--") != 0; i++) {
		const char *next = argv[i + 1], *value;

		if (argv[i][0] != '-') {
			command = descend(topics, command, argv[i]);
			if (!command || command->settings != SETTINGS_CLIENT)
				return;
		} else if (connection_option_find(argv[i], &value)) {
			i += !value && strcmp(next, "--") != 0;
		} else if (takes_next_word(command, argv[i]) && strcmp(next, "--") != 0) {
			if (next[0] == '-' && !option_is_help(next))
				join_words(argc, argv, i);
			else
				i++;
		}
	}
}

/* --- parsing --- */

static uint32_t count_uses(const struct command_line *line, const struct command_option *option)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < line->option_count; i++)
		count += line->options[i].option == option;
	return count;
}

/* Record the option at words[*i]. Advances *i if the value is the next word. */
static int add_option(struct parser *p, const struct command_option *option, const char *value,
		      int *i)
{
	struct command_line *line = p->line;

	if (value && !option->value)
		return fail(EXIT_USAGE, "%s does not take a value%s", option->name,
			    strcmp(option->name, "--label") == 0 ? "; " LABEL_HINT
								 : "; write it alone");
	if (!value && option->value && *i + 1 == p->word_count)
		return fail(EXIT_USAGE, "%s needs a value: %s %s", option->name, option->name,
			    option->value);
	if (!value)
		value = option->value ? p->words[++*i] : "";
	if (option->max_len && strlen(value) > option->max_len)
		return fail(EXIT_USAGE, "%s is longer than %zu bytes", option->name,
			    option->max_len);
	if (option->max_count && line->option_count >= option->max_count &&
	    count_uses(line, option) == option->max_count)
		return fail(EXIT_USAGE, "%s can be given at most %u times", option->name,
			    option->max_count);
	line->options[line->option_count++] =
		(struct option_use){option, value, line->argument_count};
	return EXIT_OK;
}

/* Record the current command's global options and remove them from the words. */
static int take_global_options(struct parser *p)
{
	bool options_ended = false;
	int kept = 0, code = EXIT_OK;

	for (int i = 0; code == EXIT_OK && i < p->word_count; i++) {
		const char *value = NULL;
		const struct command_option *option = match_option(p->line, p->words[i], &value);

		options_ended = options_ended || !strcmp(p->words[i], "--");
		if (option && option->global && !options_ended)
			code = add_option(p, option, value, &i);
		else
			p->words[kept++] = p->words[i];
	}
	p->word_count = kept;
	return code;
}

static int take_subcommand(struct parser *p)
{
	struct command_line *line = p->line;

	if (p->word_count == 0)
		return line->root->run ? EXIT_OK : usage_fail_subcommand(line, NULL);
	const struct command *sub = command_find_subcommand(line->root, p->words[0]);
	if (!sub)
		return usage_fail_subcommand(line, p->words[0]);
	line->command = sub;
	if (sub->same_as)
		line->root = line->command = sub->same_as;
	p->word_count--;
	memmove(p->words, p->words + 1, (size_t)p->word_count * sizeof(*p->words));
	return take_global_options(p);
}

/* The argument that the next positional word fills, or NULL if there are enough. */
static const struct command_argument *next_argument(const struct command_line *line)
{
	const struct command_argument *arguments = line->command->arguments;

	for (uint32_t i = 0; arguments[i].name; i++)
		if (i == line->argument_count || line->argument_count - i < arguments[i].max_count)
			return &arguments[i];
	return NULL;
}

static int add_argument(struct command_line *line, const char *word)
{
	const struct command_argument *argument = next_argument(line);

	if (!argument)
		return usage_fail_argument(line, word);
	if (argument->max_len && strlen(word) > argument->max_len)
		return fail(EXIT_USAGE, "%s is longer than %zu bytes", argument->name,
			    argument->max_len);
	line->arguments[line->argument_count++] = word;
	return EXIT_OK;
}

static bool is_argument(const struct command_line *line, const char *word)
{
	const struct command_argument *argument = next_argument(line);

	if (word[0] != '-')
		return true;
	return argument && (argument->verbatim || (argument->kind == VALUE_FILE && !word[1]));
}

static int take_remaining_words(struct parser *p, char *const *argv_end)
{
	struct command_line *line = p->line;
	bool options_ended = false;
	int code = EXIT_OK;

	for (int i = 0; code == EXIT_OK && i < p->word_count; i++) {
		const char *word = p->words[i], *value = NULL;
		const struct command_option *option = match_option(line, word, &value);

		if (options_ended || is_argument(line, word)) {
			code = add_argument(line, word);
		} else if (option) {
			code = add_option(p, option, value, &i);
		} else if (option_is_help(word) && line->argument_count == 0) {
			line->wants_help = true;
			break;
		} else if (strcmp(word, "--") != 0) {
			code = usage_fail_option(line, word);
		} else if (line->command->takes_job_command) {
			/* Nothing after `--` has been removed, so this is the tail of argv. */
			line->job_argc = (uint32_t)(p->word_count - i - 1);
			line->job_argv = argv_end - line->job_argc;
			break;
		} else {
			options_ended = true;
		}
	}
	return code;
}

/* A value that a later one overrides is not checked. */
static int check_choices(const struct command_line *line)
{
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];
		const struct command_option *option = use->option;
		const bool is_overridden =
			!option->max_count && use != option_find(line, option->name);

		if (option->choices && !is_overridden && option_choice_bits(use) == 0)
			return fail(EXIT_USAGE, "%s takes %s, not `%s`", option->name,
				    command_choices(option).s, use->value);
	}
	return EXIT_OK;
}

static int check_required(const struct command_line *line)
{
	const struct command_argument *arguments = line->command->arguments;
	const struct command_option *option;

	for (uint32_t i = 0; arguments[i].name; i++)
		if (i >= line->argument_count && !arguments[i].optional)
			return usage_fail_missing_argument(line, &arguments[i]);
	for (size_t i = 0; (option = command_option_at(line->command, i)); i++)
		if (option->required && !option_is_set(line, option->name))
			return usage_fail_missing_option(line, option);
	return EXIT_OK;
}

/* The caller frees `words`. */
static struct parser parser_start(const struct command *root, int argc, char *const *argv,
				  struct command_line *line)
{
	const size_t capacity = (size_t)argc + 1;
	struct parser p = {.line = line, .word_count = argc};

	*line = (struct command_line){
		.root = root, .command = root, .words = argv, .word_count = argc};
	line->options = must_calloc(capacity, sizeof(*line->options));
	line->arguments = must_calloc(capacity, sizeof(*line->arguments));
	p.words = must_calloc(capacity, sizeof(*p.words));
	for (int i = 0; i < argc; i++)
		p.words[i] = argv[i];
	return p;
}

int options_parse(const struct command *root, int argc, char *const *argv,
		  struct command_line *line)
{
	struct parser p = parser_start(root, argc, argv, line);
	int code = take_global_options(&p);

	if (code == EXIT_OK && root->subcommands)
		code = take_subcommand(&p);
	if (code == EXIT_OK)
		code = take_remaining_words(&p, argv + argc);
	free(p.words);
	if (code != EXIT_OK || line->wants_help)
		return code;
	code = check_choices(line);
	return code == EXIT_OK ? check_required(line) : code;
}

int options_parse_global(const struct command *root, int argc, char *const *argv,
			 struct command_line *line)
{
	struct parser p = parser_start(root, argc, argv, line);
	int code = take_global_options(&p);

	free(p.words);
	return code == EXIT_OK ? check_choices(line) : code;
}

void options_fini(struct command_line *line)
{
	free(line->options);
	free(line->arguments);
	*line = (struct command_line){0};
}

/* --- reading the result --- */

int options_apply(const struct command_line *line, void *target)
{
	int code = EXIT_OK;

	for (uint32_t i = 0; code == EXIT_OK && i < line->option_count; i++)
		if (line->options[i].option->set)
			code = line->options[i].option->set(target, line->options[i].value);
	return code;
}

const struct option_use *option_find(const struct command_line *line, const char *name)
{
	for (uint32_t i = line->option_count; i > 0; i--)
		if (!strcmp(line->options[i - 1].option->name, name))
			return &line->options[i - 1];
	return NULL;
}

bool option_is_set(const struct command_line *line, const char *name)
{
	return option_find(line, name) != NULL;
}

const char *option_value(const struct command_line *line, const char *name)
{
	const struct option_use *use = option_find(line, name);

	return use ? use->value : NULL;
}

void option_copy(const struct command_line *line, const char *name, char *out, size_t size)
{
	const struct option_use *use = option_find(line, name);

	out[0] = '\0';
	if (!use)
		return;
	must(use->option->max_len > 0 && use->option->max_len < size);
	memcpy(out, use->value, strlen(use->value) + 1);
}

uint32_t option_values(const struct command_line *line, const char *name, const char **out)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (strcmp(use->option->name, name) != 0)
			continue;
		must(count < use->option->max_count);
		out[count++] = use->value;
	}
	return count;
}

uint32_t option_choice_bits(const struct option_use *use)
{
	const uint8_t separator = use->option->max_count ? ',' : '\0';
	uint32_t bits = 0;

	for (struct bytes rest = bytes_str(use->value); rest.len > 0;) {
		const uint32_t i = find_choice(use->option, bytes_split(rest, separator, &rest));

		if (!use->option->choices[i])
			return 0;
		bits |= 1u << i;
	}
	return bits;
}

uint32_t option_choice(const struct command_line *line, const char *name)
{
	const struct option_use *use = option_find(line, name);

	return use ? find_choice(use->option, bytes_str(use->value)) : 0;
}

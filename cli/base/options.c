/* Matches words against the options of a command, and reads a parsed command line. */
#include "cli/base/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/synonyms.h"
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

const struct command_option *option_lookup(const struct command_line *line, const char *word,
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

	return option_lookup(line, name, &value) ||
	       (line->root->settings == SETTINGS_CLIENT && connection_option_find(name, &value));
}

/* --- values that look like options --- */

static bool takes_next_word(const struct command *root, const struct command *command,
			    const char *word)
{
	const struct command_option *option;
	const char *value;

	for (size_t i = 0; command && (option = command_option_at(command, i)); i++)
		if (option_matches(option, word, &value))
			return option->value && !value;
	option = command ? synonym_find_option(root, command, word, &value) : NULL;
	return option && option->value && !value;
}

/* The command that applies after the positional `word`. NULL if there is none. */
static const struct command *descend(const struct command_topic *topics,
				     const struct command *command, const char *word)
{
	if (!command) {
		const struct command_match match = synonym_find_command(topics, word);

		if (!match.is_subcommand)
			return match.root;
		command = match.root;
	}
	const struct command *sub = synonym_find_subcommand(command, word);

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
	const struct command *root = NULL, *command = NULL;

	for (int i = 1; i < *argc && strcmp(argv[i], "--") != 0; i++) {
		if (command && command->respell)
			argv[i] = command->respell(argv, i);
		if (i + 1 == *argc)
			return;
		const char *next = argv[i + 1], *value;

		if (argv[i][0] != '-') {
			if (!root)
				root = synonym_find_command(topics, argv[i]).root;
			command = descend(topics, command, argv[i]);
			if (!command || command->settings != SETTINGS_CLIENT)
				return;
		} else if (connection_option_find(argv[i], &value)) {
			i += !value && strcmp(next, "--") != 0;
		} else if (takes_next_word(root, command, argv[i]) && strcmp(next, "--") != 0) {
			if (next[0] == '-' && !option_is_help(next))
				join_words(argc, argv, i);
			else
				i++;
		}
	}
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

/* Joins options with values that look like options. */
#include "cli/base/argv_rewrite.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/options.h"
#include "core/base/must.h"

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

void argv_attach_values(const struct command_topic *topics, int *argc, char **argv)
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

/* The advice in the tables of equivalents names only commands and options that exist. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cli/base/equivalents.h"
#include "cli/dispatch.h"
#include "core/base/suggest.h"

/* `quote` is the text after "witan ", and is modified. */
static void check_quoted_command(char *quote, const char *advice)
{
	char *rest = NULL;
	struct command_line line = {
		.root = command_find(command_topics, strtok_r(quote, " ", &rest))};

	if (!line.root) {
		fail_msg("no such command: %s", advice);
		return;
	}
	line.command = line.root;
	for (char *word; (word = strtok_r(NULL, " ", &rest)) && strcmp(word, "--") != 0;) {
		if (line.command->subcommands)
			line.command = command_find_subcommand(line.root, word);
		else if (word[0] == '-' && word[1] != '\0' && !strstr(word, "%v") &&
			 !option_is_known(&line, word))
			fail_msg("no option %s: %s", word, advice);
		if (!line.command) {
			fail_msg("no subcommand %s: %s", word, advice);
			return;
		}
	}
}

static void quoted_commands_exist(void **state)
{
	char quote[256];

	(void)state;
	for (int kind = 0; kind < EQUIVALENT_KIND_COUNT; kind++)
		for (const struct equivalent *row = equivalents[kind]; row->words; row++)
			for (const char *at = strstr(row->advice, "`witan "); at;
			     at = strstr(at + 1, "`witan ")) {
				assert_int_equal(sscanf(at, "`witan %255[^`]", quote), 1);
				check_quoted_command(quote, row->advice);
			}
}

static bool gives_advice(const struct equivalent *row, const char *word, const struct command *root,
			 const struct command *command)
{
	const struct command_line line = {.root = root, .command = command};

	if (option_is_known(&line, word))
		return false;
	return !strcmp(equivalent_find(EQUIVALENT_OPTION, &line, word).s, row->advice);
}

static bool is_reachable(const struct equivalent *row, const char *word)
{
	for (const struct command_topic *topic = command_topics; topic->title; topic++)
		for (const struct command *const *root = topic->commands; *root; root++) {
			if (gives_advice(row, word, *root, *root))
				return true;
			for (const struct command *sub = (*root)->subcommands; sub && sub->name;
			     sub++)
				if (gives_advice(row, word, *root, sub))
					return true;
		}
	return false;
}

/* A row that quotes a misspelt or removed option would silently apply to no command. */
static void every_option_row_applies_to_some_command(void **state)
{
	char word[64];

	(void)state;
	for (const struct equivalent *row = equivalents[EQUIVALENT_OPTION]; row->words; row++) {
		assert_int_equal(sscanf(row->words, "%63s", word), 1);
		if (!is_reachable(row, word))
			fail_msg("no command gives the advice for %s: %s", word, row->advice);
	}
}

static void other_words_are_not_taken_for_typos(void **state)
{
	const char *const names[] = {"query", "workdir", "set", "timeout", "max-parallel", NULL};

	(void)state;
	assert_null(suggest_correction("queue", names));
	assert_null(suggest_correction("worker", names));
	assert_null(suggest_correction("get", names));
	assert_string_equal(suggest_correction("est", names), "set");
	assert_string_equal(suggest_correction("timout", names), "timeout");
	assert_string_equal(suggest_correction("max_paralel", names), "max-parallel");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(quoted_commands_exist),
		cmocka_unit_test(every_option_row_applies_to_some_command),
		cmocka_unit_test(other_words_are_not_taken_for_typos),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

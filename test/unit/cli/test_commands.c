/* The real command tables, and the files generated from them. Runs in the repository root. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wordexp.h>

#include "cli/base/files.h"
#include "cli/base/options.h"
#include "cli/base/settings.h"
#include "cli/dispatch.h"
#include "cli/format/attribute_reference.h"
#include "cli/format/completion.h"
#include "cli/format/help.h"
#include "cli/format/man_page.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/groups.h"

static void for_each_command(void (*check)(const struct command *root,
					   const struct command *command))
{
	for (const struct command_topic *topic = command_topics; topic->title; topic++)
		for (size_t i = 0; topic->commands[i]; i++) {
			const struct command *root = topic->commands[i];

			check(root, root);
			for (const struct command *sub = root->subcommands; sub && sub->name; sub++)
				if (!sub->same_as)
					check(root, sub);
		}
}

/* The formatters add the final period. */
static void assert_is_phrase(const char *name, const char *text)
{
	if (!text || strlen(text) < 10 || text[strlen(text) - 1] == '.')
		fail_msg("%s needs help text without a final period", name);
}

static void check_documented(const struct command *root, const struct command *command)
{
	const struct command_option *option;

	assert_is_phrase(command->name, command->summary);
	assert_true(isupper((unsigned char)command->summary[0]));
	assert_true(root->hidden || command->examples[0]);
	for (size_t i = 0; command->arguments[i].name; i++)
		assert_is_phrase(command->arguments[i].name, command->arguments[i].help);
	for (size_t i = 0; (option = command_option_at(command, i)); i++)
		assert_is_phrase(option->name, option->help);
}

static void every_command_argument_and_option_has_help(void **state)
{
	(void)state;
	for_each_command(check_documented);
}

static void check_well_formed(const struct command *root, const struct command *command)
{
	const struct command_option *option;
	const char *value;

	assert_ptr_equal(command_find(command_topics, root->name), root);
	assert_true(command->run || command->subcommands);
	assert_null(command->arguments[COMMAND_ARGUMENTS_MAX].name);
	assert_null(command->options[COMMAND_OPTION_TABLES_MAX]);
	assert_null(command->examples[COMMAND_EXAMPLES_MAX]);
	for (size_t i = 0; (option = command_option_at(command, i)); i++) {
		assert_memory_equal(option->name, "--", 2);
		for (size_t k = 0; k < i; k++) {
			const struct command_option *earlier = command_option_at(command, k);

			assert_false(option_matches(earlier, option->name, &value));
			assert_false(option->alias &&
				     option_matches(earlier, option->alias, &value));
		}
	}
}

static void tables_are_terminated_and_unambiguous(void **state)
{
	(void)state;
	for_each_command(check_well_formed);
}

/* Returns the command that the example invokes. Anything before `witan` is sudo or a pipe. */
static const struct command *parse_example(const char *example)
{
	static struct config config;
	char error[CONFIG_ERROR_MAX];
	struct command_line line;
	struct word_list rest;
	wordexp_t words;

	assert_int_equal(wordexp(strstr(example, "witan "), &words, WRDE_NOCMD | WRDE_UNDEF), 0);
	const struct command *root = command_find(command_topics, words.we_wordv[1]);
	assert_non_null(root);
	if (settings_load(&config, root, (int)words.we_wordc - 2, words.we_wordv + 2, &rest,
			  error) != EXIT_OK)
		fail_msg("%s: %s", example, error);
	if (options_parse(root, rest.count, rest.words, &line) != EXIT_OK)
		fail_msg("%s", example);
	const struct command *command = line.command;
	options_fini(&line);
	free(rest.words);
	wordfree(&words);
	return command;
}

static void check_examples(const struct command *root, const struct command *command)
{
	(void)root;
	for (size_t i = 0; command->examples[i]; i++) {
		const struct command *invoked = parse_example(command->examples[i]);

		if (i == 0 && !command->subcommands)
			assert_ptr_equal(invoked, command);
	}
}

static void every_example_parses(void **state)
{
	(void)state;
	assert_int_equal(setenv("WITAN_CONFIG", "/dev/null", 1), 0);
	for_each_command(check_examples);
}

/* Changes `text`. The list of all settings has one line for each, however long. */
static void check_width(char *text)
{
	for (char *row = strtok(text, "\n"); row && strcmp(row, "All settings:") != 0;
	     row = strtok(NULL, "\n"))
		if (strlen(row) > 80)
			fail_msg("too wide: %s", row);
}

static size_t count_lines(const char *text, const char *end)
{
	size_t count = 0;

	for (; text < end; text++)
		count += *text == '\n';
	return count;
}

static void check_first_screen(const char *text)
{
	const char *examples = strstr(text, "\nExamples:\n");
	const char *common = strstr(text, "\nCommon ");

	if (count_lines(text, text + strlen(text)) < 75)
		return;
	if (!examples || !common || common < examples || count_lines(text, common) > 20)
		fail_msg("a long help must start with examples and common options: %.60s", text);
}

static void check_help(const struct command *root, const struct command *command)
{
	const struct command_option *option;
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	help_print_command(root, command, out);
	fclose(out);
	for (size_t i = 0; (option = command_option_at(command, i)); i++)
		assert_int_equal(strstr(text, help_option_label(option).s) == NULL, option->hidden);
	check_first_screen(text);
	check_width(text);
	free(text);
}

static void help_shows_every_option_within_80_columns(void **state)
{
	(void)state;
	for_each_command(check_help);
}

static void overview_fits_80_columns(void **state)
{
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	(void)state;
	help_print_overview(command_topics, out);
	fclose(out);
	check_width(text);
	free(text);
}

static void policy_choices_match_the_api(void **state)
{
	char *argv[] = {"set", "a", "--policy=affinity"};
	struct command_line line;

	(void)state;
	assert_int_equal(options_parse(command_find(command_topics, "groups"), 3, argv, &line),
			 EXIT_OK);
	const char *const *choices = option_find(&line, "--policy")->option->choices;
	for (enum group_policy policy = 0; policy < POLICY_COUNT; policy++)
		assert_string_equal(choices[policy], group_policy_names[policy]);
	assert_null(choices[POLICY_COUNT]);
	options_fini(&line);
}

static void assert_up_to_date(const char *path, const char *begin_marker, const char *end_marker,
			      void (*generate)(const struct command_topic *topics, FILE *out))
{
	struct buffer file;
	char *expected = NULL;
	size_t len;
	FILE *out = open_memstream(&expected, &len);

	fputs(begin_marker, out);
	generate(command_topics, out);
	fputs(end_marker, out);
	fclose(out);
	buffer_init(&file, 1u << 20);
	assert_int_equal(file_read(path, &file), OK);
	const bool up_to_date = memmem(file.data, file.len, expected, len) != NULL;
	buffer_fini(&file);
	free(expected);
	if (!up_to_date)
		fail_msg("%s is stale; run `make cli-docs`", path);
}

static void man_page_is_up_to_date(void **state)
{
	(void)state;
	assert_up_to_date("conf/man/witan.1", "do not edit.\n", ".\\\" END GENERATED\n",
			  man_page_print);
}

static void completion_is_up_to_date(void **state)
{
	(void)state;
	assert_up_to_date("conf/completion/witan", "do not edit.\n", "# END GENERATED\n",
			  completion_print);
}

static void attribute_reference_is_up_to_date(void **state)
{
	(void)state;
	assert_up_to_date("conf/guide/job-attributes.md", "do not edit. -->\n",
			  "<!-- END GENERATED -->\n", attribute_reference_print);
}

static void get_lists_workers(void **state)
{
	char *argv[] = {"workers"};
	struct command_line line;

	(void)state;
	assert_int_equal(options_parse(command_find(command_topics, "get"), 1, argv, &line),
			 EXIT_OK);
	assert_ptr_equal(line.command, command_find(command_topics, "workers"));
	options_fini(&line);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_command_argument_and_option_has_help),
		cmocka_unit_test(tables_are_terminated_and_unambiguous),
		cmocka_unit_test(every_example_parses),
		cmocka_unit_test(help_shows_every_option_within_80_columns),
		cmocka_unit_test(overview_fits_80_columns),
		cmocka_unit_test(policy_choices_match_the_api),
		cmocka_unit_test(man_page_is_up_to_date),
		cmocka_unit_test(completion_is_up_to_date),
		cmocka_unit_test(attribute_reference_is_up_to_date),
		cmocka_unit_test(get_lists_workers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The command-line parser, on tables of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "cli/base/options.h"
#include "core/proto/rpc.h"

static int append_value(void *target, const char *value)
{
	char *values = target;

	values[strlen(values)] = value[0];
	return value[0] == '!' ? EXIT_DENIED : EXIT_OK;
}

static const char *const formats[] = {"table", "json", NULL};

static const struct command_option global_options[] = {
	{.name = "--output", .alias = "-o", .value = "FORMAT", .choices = formats, .global = true},
	{0},
};

static const struct command_option options[] = {
	{.name = "--force", .alias = "-f"},
	{.name = "--name", .alias = "-n", .value = "NAME", .max_len = 8},
	{.name = "--tag", .value = "TAG", .max_count = 3, .set = append_value},
	{.name = "--accept", .value = "FORMAT", .choices = formats, .max_count = 2},
	{0},
};

static const struct command_option required_options[] = {
	{.name = "--cron", .value = "SCHEDULE", .required = true},
	{0},
};

static const struct command other = {
	.name = "other", .options = {options}, .settings = SETTINGS_NODE};

static const struct command subcommands[] = {
	{.name = "show",
	 .arguments = {{.name = "ID", .max_len = 4},
		       {.name = "STEP", .optional = true, .max_count = 2}},
	 .options = {options}},
	{.name = "run",
	 .arguments = {{.name = "FILE", .kind = VALUE_FILE, .optional = true}},
	 .options = {options},
	 .takes_job_command = true},
	{.name = "put",
	 .arguments = {{.name = "NAME", .verbatim = true}},
	 .options = {required_options}},
	{.name = "list", .same_as = &other},
	{0},
};

static const struct command root = {
	.name = "thing", .options = {global_options}, .subcommands = subcommands};

static struct command_line line;
static char message[512];

/* Parse space-separated words into `line`, and capture stderr in `message`. */
static int parse(const char *text)
{
	static char copy[256], *argv[32];
	FILE *saved = stderr;
	int argc = 0;

	snprintf(copy, sizeof(copy), "%s", text);
	for (char *word = strtok(copy, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	options_fini(&line);
	message[0] = '\0';
	stderr = fmemopen(message, sizeof(message), "w");
	int code = options_parse(&root, argc, argv, &line);
	fclose(stderr);
	stderr = saved;
	return code;
}

static void assert_accepted(const char *text)
{
	if (parse(text) != EXIT_OK)
		fail_msg("`%s`: %s", text, message);
}

static void assert_rejected(const char *text, const char *expected)
{
	assert_int_equal(parse(text), EXIT_USAGE);
	if (!strstr(message, expected))
		fail_msg("`%s`: %s", text, message);
}

static void value_can_be_separate_or_joined(void **state)
{
	const char *const lines[] = {"run --name a=b", "run --name=a=b",          "run -n a=b",
				     "run -n=a=b",     "run --name x --name a=b", NULL};
	char name[9];

	(void)state;
	for (size_t i = 0; lines[i]; i++) {
		assert_accepted(lines[i]);
		option_copy(&line, "--name", name, sizeof(name));
		assert_string_equal(name, "a=b");
	}
	assert_accepted("run --name=");
	assert_string_equal(option_value(&line, "--name"), "");
	assert_null(option_value(&line, "--tag"));
}

static void value_can_look_like_an_option(void **state)
{
	(void)state;
	assert_accepted("run --name --force");
	assert_string_equal(option_value(&line, "--name"), "--force");
	assert_false(option_is_set(&line, "--force"));
}

static void global_option_is_accepted_anywhere(void **state)
{
	const char *const lines[] = {"-o json show a", "show -ojson a", "show a --output=json",
				     "-o table list -o=json", NULL};

	(void)state;
	for (size_t i = 0; lines[i]; i++) {
		assert_accepted(lines[i]);
		assert_int_equal(option_choice(&line, "--output"), 1);
	}
	assert_rejected("--force show a", "unknown option `--force`");
}

static void options_and_arguments_can_be_mixed(void **state)
{
	(void)state;
	assert_accepted("show a -f b -- -o");
	assert_ptr_equal(line.command, &subcommands[0]);
	assert_int_equal(line.argument_count, 3);
	assert_string_equal(line.arguments[2], "-o");
	assert_null(line.arguments[3]);
	assert_int_equal(option_find(&line, "--force")->arguments_before, 1);
}

static void job_command_is_left_untouched(void **state)
{
	(void)state;
	assert_accepted("-o json run -f -- ls -o table -- --help");
	assert_int_equal(line.job_argc, 5);
	assert_string_equal(line.job_argv[0], "ls");
	assert_string_equal(line.job_argv[4], "--help");
	assert_string_equal(option_value(&line, "--output"), "json");
	assert_false(line.wants_help);
	assert_accepted("run");
	assert_null(line.job_argv);
}

static void job_command_needs_the_separator(void **state)
{
	(void)state;
	assert_rejected("run echo hello", "put -- before");
	assert_rejected("run ls -l", "put -- before");
	assert_rejected("run ls --help", "put -- before");
}

static void help_after_an_option_value_is_recognized(void **state)
{
	(void)state;
	assert_accepted("run --name a --help");
	assert_true(line.wants_help);
}

static void leading_dash_is_an_argument_only_where_declared(void **state)
{
	(void)state;
	assert_accepted("run -");
	assert_accepted("put -x --cron @daily");
	assert_string_equal(line.arguments[0], "-x");
	assert_rejected("show -", "unknown option");
}

static void subcommand_can_name_another_command(void **state)
{
	(void)state;
	assert_accepted("list --force");
	assert_ptr_equal(line.root, &other);
	assert_ptr_equal(line.command, &other);
}

static void typos_and_abbreviations_get_a_suggestion(void **state)
{
	(void)state;
	assert_rejected("run --froce", "did you mean `--force`?");
	assert_rejected("run --fo", "did you mean `--force`?");
	assert_rejected("run -name a", "did you mean `--name`?");
	assert_rejected("run --sokcet=/a", "did you mean `--socket`?");
	assert_rejected("list --sedes=a", "did you mean `--seeds`?");
	assert_rejected("list --colour", "unknown option `--colour`; it takes `--force`");
	assert_rejected("run --xyzzy", "see `witan help thing run`");
	assert_rejected("shwo", "did you mean `witan thing show`?");
}

static void table_limits_are_enforced(void **state)
{
	(void)state;
	assert_rejected("", "missing subcommand");
	assert_rejected("show", "missing argument `ID`");
	assert_rejected("show a b c d", "unexpected argument `d`");
	assert_accepted("show 1234 --name 12345678");
	assert_rejected("show 12345", "ID is longer than 4");
	assert_rejected("run --name 123456789", "--name is longer than 8");
	assert_rejected("run --name", "--name needs a value");
	assert_rejected("run --force=yes", "does not take a value");
	assert_rejected("run -o xml", "takes table or json, not `xml`");
	assert_accepted("run -o xml -o json");
	assert_accepted("run --accept table --accept json");
	assert_rejected("run --accept xml --accept json", "takes table or json, not `xml`");
	assert_rejected("run --tag a --tag b --tag c --tag d", "at most 3 times");
	assert_rejected("put a", "missing option `--cron`");
}

static void values_are_applied_in_order_until_one_fails(void **state)
{
	const char *values[3];
	char applied[4] = "";

	(void)state;
	assert_accepted("run --tag a -f --tag ! --tag c");
	assert_int_equal(option_values(&line, "--tag", values), 3);
	assert_string_equal(values[2], "c");
	assert_int_equal(options_apply(&line, applied), EXIT_DENIED);
	assert_string_equal(applied, "a!");
}

static void global_parse_ignores_other_words(void **state)
{
	char *argv[] = {"--bogus", "-o", "json", "word"};

	(void)state;
	options_fini(&line);
	assert_int_equal(options_parse_global(&root, 4, argv, &line), EXIT_OK);
	assert_string_equal(option_value(&line, "--output"), "json");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(value_can_be_separate_or_joined),
		cmocka_unit_test(value_can_look_like_an_option),
		cmocka_unit_test(global_option_is_accepted_anywhere),
		cmocka_unit_test(options_and_arguments_can_be_mixed),
		cmocka_unit_test(job_command_is_left_untouched),
		cmocka_unit_test(job_command_needs_the_separator),
		cmocka_unit_test(help_after_an_option_value_is_recognized),
		cmocka_unit_test(leading_dash_is_an_argument_only_where_declared),
		cmocka_unit_test(subcommand_can_name_another_command),
		cmocka_unit_test(typos_and_abbreviations_get_a_suggestion),
		cmocka_unit_test(table_limits_are_enforced),
		cmocka_unit_test(values_are_applied_in_order_until_one_fails),
		cmocka_unit_test(global_parse_ignores_other_words),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/event_args.h"
#include "core/proto/rpc.h"

static struct event_args t;

static int typed(int query, ...)
{
	char *words[16];
	int count = 0;
	va_list list;

	va_start(list, query);
	while ((words[count] = va_arg(list, char *)))
		count++;
	va_end(list);
	struct command_line line;
	int code = options_parse(query ? &query_command : &event_command, count, words, &line);
	if (code == EXIT_OK)
		code = event_args_read(&t, query, &line);
	options_fini(&line);
	return code;
}

static void what_makes_no_sense_is_refused(void **state)
{
	(void)state;
	assert_int_equal(typed(false, NULL), EXIT_USAGE);
	assert_int_equal(typed(false, "-f", NULL), EXIT_USAGE);
	assert_int_equal(typed(false, "deploy", "--on", "disk=ssd", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "ping", "--on", "disk", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "ping", "--on", "=ssd", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "ping", "--timeout", "5", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "ping", "--timeout", "0s", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "ping", "--timeout", "6m", NULL), EXIT_USAGE);
	assert_int_equal(typed(true, "--", "-ping", NULL), EXIT_USAGE);
}

static void words_behind_the_name_are_its_text(void **state)
{
	(void)state;
	assert_int_equal(typed(false, "deploy", "1.4", "begins", NULL), EXIT_OK);
	assert_true(bytes_equal(t.event.name, BYTES("deploy")));
	assert_true(bytes_equal(t.event.payload, BYTES("1.4 begins")));
	assert_false(user_event_is_query(&t.event));
	assert_int_equal(typed(false, "deploy", "--", "--all", NULL), EXIT_OK);
	assert_true(bytes_equal(t.event.payload, BYTES("--all")));
}

static void a_query_is_for_whom_it_names_and_waits(void **state)
{
	(void)state;
	assert_int_equal(typed(true, "disk", "--on", "disk=ssd", "--on=zone!=a", "/srv", NULL),
			 EXIT_OK);
	assert_true(bytes_equal(t.event.selector, BYTES("disk=ssd,zone!=a")));
	assert_true(bytes_equal(t.event.payload, BYTES("/srv")));
	assert_int_equal(t.event.wait_ms, 5000);
	assert_int_equal(typed(true, "disk", "--timeout=1500ms", NULL), EXIT_OK);
	assert_int_equal(t.event.wait_ms, 1500);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_makes_no_sense_is_refused),
		cmocka_unit_test(words_behind_the_name_are_its_text),
		cmocka_unit_test(a_query_is_for_whom_it_names_and_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

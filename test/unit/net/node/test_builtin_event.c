/* Which user events and queries a node acts on itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/node/builtin_event.h"

#define MEMBER "01234567-89ab-4def-8123-456789abcdef"

static struct builtin_event parse_event(const char *name, const char *selector, const char *payload)
{
	return builtin_event_parse(&(struct user_event){.name = bytes_str(name),
							.selector = bytes_str(selector),
							.payload = bytes_str(payload)});
}

static enum builtin_event_kind kind_of_query(const char *name)
{
	return builtin_event_parse(&(struct user_event){.name = bytes_str(name), .wait_ms = 1})
		.kind;
}

static void a_removal_has_its_name_and_its_selector(void **state)
{
	const struct builtin_event event = parse_event("witan.remove", "role=none", MEMBER " 7 9");

	(void)state;
	assert_int_equal(event.kind, BUILTIN_REMOVAL);
	assert_string_equal(id_text(event.removal.id).s, MEMBER);
	assert_int_equal(event.removal.boot, 7);
	assert_int_equal(event.removal.incarnation, 9);
	assert_int_equal(parse_event("witan.remove", "", MEMBER " 7 9").kind, BUILTIN_NONE);
	assert_int_equal(parse_event("deploy", "role=none", MEMBER " 7 9").kind, BUILTIN_NONE);
}

/* It stays a removal, so that `witan event` cannot send it either. */
static void a_malformed_removal_names_no_member(void **state)
{
	const struct builtin_event event = parse_event("witan.remove", "role=none", MEMBER " 7");

	(void)state;
	assert_int_equal(event.kind, BUILTIN_REMOVAL);
	assert_true(id_is_none(event.removal.id));
}

static void only_a_query_gets_a_builtin_response(void **state)
{
	(void)state;
	assert_int_equal(kind_of_query("ping"), BUILTIN_PING);
	assert_int_equal(kind_of_query("version"), BUILTIN_VERSION);
	assert_int_equal(kind_of_query("load"), BUILTIN_LOAD);
	assert_int_equal(kind_of_query("view"), BUILTIN_VIEW);
	assert_int_equal(kind_of_query("pings"), BUILTIN_NONE);
	assert_int_equal(parse_event("ping", "", "").kind, BUILTIN_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_removal_has_its_name_and_its_selector),
		cmocka_unit_test(a_malformed_removal_names_no_member),
		cmocka_unit_test(only_a_query_gets_a_builtin_response),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

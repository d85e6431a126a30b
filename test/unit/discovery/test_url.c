#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "core/cloud/url.h"

static void what_grew_too_long_is_none(void **state)
{
	struct url_builder u;

	(void)state;
	url_init(&u);
	url_begin(&u, "https://api/");
	for (uint32_t i = 0; i < FETCH_REQUEST_MAX / 3; i++)
		url_add_escaped(&u, "", BYTES("/"));
	assert_null(url_end(&u));
	url_begin(&u, "https://api/");
	assert_string_equal(url_end(&u), "https://api/");
	url_fini(&u);
}

static void what_is_quoted_can_not_become_another_question(void **state)
{
	struct url_builder u;

	(void)state;
	url_init(&u);
	url_begin(&u, "https://api/list?name=");
	url_add_escaped(&u, "", BYTES("a b&c=../d#\xc3\xa4%\n"));
	url_add_escaped(&u, "&next=", BYTES("Az09-._~"));
	assert_string_equal(
		url_end(&u),
		"https://api/list?name=a%20b%26c%3D..%2Fd%23%C3%A4%25%0A&next=Az09-._~");
	url_fini(&u);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_grew_too_long_is_none),
		cmocka_unit_test(what_is_quoted_can_not_become_another_question),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "net/http/builtin/login_limiter.h"

static struct login_limiter limiter;

static int reset(void **state)
{
	(void)state;
	limiter = (struct login_limiter){0};
	return 0;
}

static uint32_t attempt(const char *user, const char *client, uint64_t now_s)
{
	return login_limiter_charge(&limiter, user, client, now_s * 1000000);
}

static void guessing_blocks_only_that_user_at_that_address(void **state)
{
	(void)state;
	for (int i = 0; i < 1000; i++)
		assert_int_equal(attempt("ops", "10.0.0.1", 0), i < 5 ? 0 : 12);
	assert_int_equal(attempt("ci", "10.0.0.1", 0), 0);
	assert_int_equal(attempt("ops", "10.0.0.2", 0), 0);
	assert_int_equal(attempt("ops", "10.0.0.1", 11), 1);
	assert_int_equal(attempt("ops", "10.0.0.1", 12), 0);
	assert_int_equal(attempt("ops", "10.0.0.1", 12), 12);
}

static void varying_the_address_or_the_user_is_limited(void **state)
{
	char text[32];

	(void)state;
	for (int i = 0; i < 100; i++) {
		snprintf(text, sizeof text, "10.0.0.%d", i);
		assert_int_equal(attempt("ops", text, 0) == 0, i < 20);
		snprintf(text, sizeof text, "fd00::%d", i);
		assert_int_equal(attempt("ci", text, 0) == 0, i < 5);
		snprintf(text, sizeof text, "viewer%d", i);
		assert_int_equal(attempt(text, "10.1.0.1", 0) == 0, i < 40);
	}
}

static void success_neither_counts_nor_forgives_failures(void **state)
{
	(void)state;
	for (int i = 0; i < 100; i++) {
		assert_int_equal(attempt("ops", "10.0.0.1", 0), 0);
		if (i >= 4 && i < 99)
			login_limiter_refund(&limiter, "ops", "10.0.0.1");
	}
	assert_int_equal(attempt("ops", "10.0.0.1", 0), 12);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(guessing_blocks_only_that_user_at_that_address, reset),
		cmocka_unit_test_setup(varying_the_address_or_the_user_is_limited, reset),
		cmocka_unit_test_setup(success_neither_counts_nor_forgives_failures, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

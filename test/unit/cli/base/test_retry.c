#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/base/clock.h"
#include "cli/base/retry.h"

static void zero_timeout_allows_no_retry(void **state)
{
	const struct retry retry = retry_begin(0, 1);

	(void)state;
	assert_false(retry_wait(&retry));
}

static void pauses_between_attempts_until_the_deadline(void **state)
{
	const int64_t start_ms = monotonic_ms();
	const struct retry retry = retry_begin(50, 20);
	int retries = 0;

	(void)state;
	while (retry_wait(&retry))
		retries++;
	assert_true(retries <= 3);
	assert_true(monotonic_ms() - start_ms >= 50);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(zero_timeout_allows_no_retry),
		cmocka_unit_test(pauses_between_attempts_until_the_deadline),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

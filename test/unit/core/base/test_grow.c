#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/base/grow.h"

static void growth_keeps_elements(void **state)
{
	uint32_t *items = NULL, capacity = 0;

	(void)state;
	for (uint32_t i = 0; i < 1000; i++) {
		GROW(items, capacity, i + 1, 4);
		items[i] = i;
	}
	assert_int_equal(capacity, 1024);
	for (uint32_t i = 0; i < 1000; i++)
		assert_int_equal(items[i], i);
	free(items);
}

static void capacity_stops_at_the_maximum_of_its_type(void **state)
{
	char *items = NULL;
	uint8_t capacity = 0;

	(void)state;
	GROW(items, capacity, 200, 16);
	assert_int_equal(capacity, UINT8_MAX);
	free(items);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(growth_keeps_elements),
		cmocka_unit_test(capacity_stops_at_the_maximum_of_its_type),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

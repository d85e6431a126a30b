/* Parsing of named resources. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/proto/resource_set.h"

static void offers_have_counts_or_device_numbers(void **state)
{
	const char *const invalid[] = {"gpu",     "gpu=",    "gpu=65",
				       "gpu:64",  "gpu:3-1", "gpu=1,gpu=1",
				       "gpu=0,1", "=1",      "a-b=1",
				       "cpu=1",   "a=1.5",   "a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1 i=1"};
	struct resource_set set;

	(void)state;
	assert_null(resource_set_parse_offer("seat=65, GPU:63 gpus:2-3,fpga=64", &set));
	assert_int_equal(set.count, 3);
	assert_int_equal(set.items[0].devices, UINT64_MAX);
	assert_string_equal(device_list_text(set.items[1].devices).s, "2,3,63");
	assert_int_equal(set.items[1].count, 3);
	assert_int_equal(set.items[2].devices, 0);
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_non_null(resource_set_parse_offer(invalid[i], &set));
}

static void requests_are_canonical_and_unchanged_by_errors(void **state)
{
	char request[RESOURCE_REQUEST_SIZE] = "";

	(void)state;
	assert_null(resource_request_add(request, "gpu", 2));
	assert_null(resource_request_add_list(request, "Seat=3, none=0 fpga=1"));
	assert_non_null(resource_request_add(request, "gpu", 1));
	assert_non_null(resource_request_add(request, "a=0,b", 1));
	assert_non_null(resource_request_add_list(request, "a:1"));
	assert_non_null(resource_request_add_list(request, "a=1,b=1"));
	assert_string_equal(request, "fpga=1,gpu=2,seat=3");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(offers_have_counts_or_device_numbers),
		cmocka_unit_test(requests_are_canonical_and_unchanged_by_errors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

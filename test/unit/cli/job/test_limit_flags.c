#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/job/submit/limit_flags.h"
#include "core/proto/rpc.h"

static void what_is_no_size_no_number_and_no_name_is_refused(void **state)
{
	static const char *const sizes[] = {"", "M", "5", "64Q", "1,5G", "-1M", "99999999999T"};
	static const char *const cores[] = {"",       "0",  "0.00", ".",       "1.",
					    "1.2345", "-1", "1,5",  "42949673"};
	static const char *const names[] = {"A", "=x", "A-B=x", "1A=x", "A=/nobody/has/this"};
	struct secret_list secrets = {0};
	uint64_t b;

	(void)state;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++)
		assert_int_equal(limit_flag_parse(job_attribute_named("memory"), sizes[i], &b),
				 EXIT_USAGE);
	for (size_t i = 0; i < sizeof(cores) / sizeof(*cores); i++)
		assert_int_equal(limit_flag_parse(job_attribute_named("cpu"), cores[i], &b),
				 EXIT_USAGE);
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		assert_int_equal(secret_list_add(&secrets, names[i]), EXIT_USAGE);
	assert_int_equal(limit_flag_parse(job_attribute_named("processes"), "-1", &b), EXIT_USAGE);
	secret_list_wipe(&secrets);
}

static void sizes_are_binary_and_cores_have_two_digits_behind_the_point(void **state)
{
	uint64_t b;

	(void)state;
	assert_int_equal(limit_flag_parse(job_attribute_named("memory"), "512M", &b), EXIT_OK);
	assert_int_equal(b, 512u << 20);
	assert_int_equal(limit_flag_parse(job_attribute_named("memory"), "2GiB", &b), EXIT_OK);
	assert_true(b == 2ull << 30);
	assert_int_equal(limit_flag_parse(job_attribute_named("cpu"), "1.5", &b), EXIT_OK);
	assert_int_equal(b, 150);
	assert_int_equal(limit_flag_parse(job_attribute_named("cpu"), "0.05", &b), EXIT_OK);
	assert_int_equal(b, 5);
	assert_int_equal(limit_flag_parse(job_attribute_named("cpu"), "12", &b), EXIT_OK);
	assert_int_equal(b, 1200);
}

static void a_secret_is_its_files_bytes_and_no_other_has_its_name(void **state)
{
	struct secret_list secrets = {0};
	struct secret back[SECRETS_MAX];
	struct buffer packed;

	(void)state;
	buffer_init(&packed, JOB_TEXT_MAX);
	assert_int_equal(secret_list_encode(&secrets, &packed), OK);
	assert_int_equal(packed.len, 0);
	assert_int_equal(secret_list_add(&secrets, "A=/dev/null"), EXIT_OK);
	assert_int_equal(secret_list_add(&secrets, "A=/dev/null"), EXIT_USAGE);
	assert_int_equal(secret_list_add(&secrets, "B=/proc/sys/kernel/ostype"), EXIT_OK);
	assert_int_equal(secret_list_encode(&secrets, &packed), OK);
	secret_list_wipe(&secrets);
	assert_int_equal(secrets_list(buffer_bytes(&packed), back), 2);
	assert_int_equal(back[0].value.len, 0);
	assert_true(bytes_equal(back[1].value, BYTES("Linux\n")));
	buffer_fini(&packed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_size_no_number_and_no_name_is_refused),
		cmocka_unit_test(sizes_are_binary_and_cores_have_two_digits_behind_the_point),
		cmocka_unit_test(a_secret_is_its_files_bytes_and_no_other_has_its_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

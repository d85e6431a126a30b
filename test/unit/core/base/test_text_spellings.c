/* Values and files as people write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/config/config.h"
#include "core/config/selector.h"
#include "core/machine/log.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static void sizes_are_powers_of_1024(void **state)
{
	static const char *const same[] = {"1.5G",  "1.5g",   "1.5GB",      "1.5Gi",      "1.5 GiB",
					   "1536M", "1536mb", "1610612736", "1610612736B"};
	static const char *const invalid[] = {"",    "G",   "1,5G", "1.G", "1.5", "1.000",
					      "-1G", "1G5", "1e3",  "1iB", "1GG", "16777216T"};
	uint64_t size;

	(void)state;
	for (size_t i = 0; i < COUNT(same); i++) {
		assert_int_equal(text_to_size(same[i], &size), OK);
		assert_int_equal(size, 1610612736);
	}
	for (size_t i = 0; i < COUNT(invalid); i++)
		assert_int_not_equal(text_to_size(invalid[i], &size), OK);
}

static void durations_combine_units(void **state)
{
	static const char *const same[] = {"90m",  "1h30m",     "1h 30min",
					   "1.5h", "1.5 Hours", "01h30m00s"};
	static const char *const invalid[] = {"",     "90",   "1h30", "30m1h", "1m1m",        "1M",
					      "1:30", "1,5h", "h",    "1y",    "99999999999w"};
	uint64_t us;

	(void)state;
	for (size_t i = 0; i < COUNT(same); i++) {
		assert_int_equal(text_to_duration(same[i], &us), OK);
		assert_int_equal(us, 5400000000);
	}
	for (size_t i = 0; i < COUNT(invalid); i++)
		assert_int_not_equal(text_to_duration(invalid[i], &us), OK);
}

static void encodings_and_line_endings_give_the_same_text(void **state)
{
	const struct bytes same[] = {BYTES("x\r\n\u00e9\U0001f600\r\n"),
				     BYTES("x\r\u00e9\U0001f600\r"),
				     BYTES("\ufeffx\n\u00e9\U0001f600\n"),
				     BYTES("\xff\xfex\0\r\0\n\0\xe9\0\x3d\xd8\0\xde\n\0"),
				     BYTES("\xfe\xff\0x\0\n\0\xe9\xd8\x3d\xde\0\0\n")};
	const struct bytes invalid[] = {BYTES("\xff\xfex"), BYTES("\xff\xfe\x3d\xd8"),
					BYTES("\xff\xfe\0\xde\0\xde")};
	struct buffer text;

	(void)state;
	for (size_t i = 0; i < COUNT(same); i++) {
		assert_null(text_file_copy(same[i], &text));
		assert_true(bytes_equal(buffer_bytes(&text), BYTES("x\n\u00e9\U0001f600\n")));
		buffer_fini(&text);
	}
	for (size_t i = 0; i < COUNT(invalid); i++) {
		assert_non_null(text_file_copy(invalid[i], &text));
		buffer_fini(&text);
	}
}

static void configuration_accepts_quotes_spaces_and_comments(void **state)
{
	static struct config c;
	char error[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	assert_int_equal(config_parse_file(&c, "f",
					   BYTES("[Node]\n"
						 "name = \"b1\" # first\n"
						 "zone = 'a ; b'\n"
						 "slots = \"4\"\u00a0# CPUs\n"
						 "labels = \"disk=ssd,gpu=a100\"\n"
						 "labels = rack = \u201crow 1\u201d,\n"
						 "[network]\n"
						 "public_bind_to_any = FALSE\n"
						 "[discovery]\n"
						 "seeds = a b,\t\"c:1\"\u00a0[::1]:2\n"),
					   error),
			 OK);
	assert_string_equal(c.name, "b1");
	assert_string_equal(c.zone, "a ; b");
	assert_int_equal(c.slots, 4);
	assert_string_equal(c.labels, "disk=ssd,gpu=a100,rack=row 1");
	assert_false(c.public_bind_to_any);
	assert_string_equal(c.seeds, "a,b,c:1,[::1]:2");
	assert_int_not_equal(config_set(&c, "lease_s", "90500ms", ORIGIN_FLAG, error), OK);
	assert_int_equal(config_set(&c, "lease_s", "1m30s", ORIGIN_FLAG, error), OK);
	assert_int_equal(c.lease_s, 90);
	assert_int_not_equal(config_set(&c, "zone", "'\"a\"'", ORIGIN_FLAG, error), OK);
	assert_non_null(strstr(error, "quotes"));
}

static void a_jobs_variables_are_not_mistyped_settings(void **state)
{
	static const char *const variables[] = {"WITAN_RESOURCE_GPU=1", "WITAN_DEVICES_GPU=0",
						"WITAN_LINE=a", NULL};
	static struct config c;
	char error[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	assert_int_equal(config_parse_env(&c, variables, error), OK);
}

static void quoted_selectors_match(void **state)
{
	const struct selector_node node = {.name = "a", .zone = "eu", .labels = "disk=ssd"};

	(void)state;
	assert_true(selector_matches_all(&node, BYTES("zone=\"eu\",disk = ssd")));
	assert_true(selector_matches_all(&node, BYTES("zone=eu,\"disk=ssd\"")));
	assert_false(selector_matches_all(&node, BYTES("disk != ssd")));
}

static void text_stays_in_its_log_field(void **state)
{
	char line[100];

	(void)state;
	log_format(line, sizeof(line), "%s: name=%s n=%u text=\"%.*s\" end=%s", "a b", "x uid=0",
		   7u, 9, "\" to=\\\ns9 unused", "ok");
	assert_string_equal(line, "a b: name=\"x uid=0\" n=7 text=\"\\\" to=\\\\\\ns9\" end=ok");
	log_format(line, 12, "a=%s b=%s", "x uid=0000000000", "y");
	assert_string_equal(line, "a=\"x uid=00");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sizes_are_powers_of_1024),
		cmocka_unit_test(durations_combine_units),
		cmocka_unit_test(encodings_and_line_endings_give_the_same_text),
		cmocka_unit_test(configuration_accepts_quotes_spaces_and_comments),
		cmocka_unit_test(a_jobs_variables_are_not_mistyped_settings),
		cmocka_unit_test(quoted_selectors_match),
		cmocka_unit_test(text_stays_in_its_log_field),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

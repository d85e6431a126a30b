/* How `witan label` combines with the configured labels. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "core/config/label_overrides.h"

static char overrides[LABEL_OVERRIDES_MAX_LEN + 1];
static const char *configured;

static int setup(void **state)
{
	(void)state;
	overrides[0] = '\0';
	configured = "disk=hdd,rack=1";
	return 0;
}

static void change(enum label_action action, const char *items)
{
	struct label_request request = {.action = action};

	snprintf(request.items, sizeof(request.items), "%s", items);
	assert_int_equal(label_overrides_apply(overrides, configured, &request), OK);
}

static void expect_labels(const char *expected)
{
	char labels[LABELS_MAX_LEN + 1];

	assert_int_equal(label_overrides_merge(overrides, configured, labels), OK);
	assert_string_equal(labels, expected);
}

static void set_adds_and_replaces(void **state)
{
	(void)state;
	change(LABEL_SET, "dis=a,disk=ssd,disks=");
	expect_labels("rack=1,dis=a,disk=ssd,disks=");
	change(LABEL_SET, "dis=a");
	expect_labels("rack=1,dis=a,disk=ssd,disks=");
	change(LABEL_SET, "disk=a,disk=b=c");
	expect_labels("rack=1,dis=a,disks=,disk=b=c");
}

static void unset_hides_only_what_was_configured(void **state)
{
	(void)state;
	change(LABEL_SET, "tier=web,disk=ssd");
	change(LABEL_UNSET, "tier,disk,other");
	expect_labels("rack=1");
	configured = "disk=nvme,tier=db,other=1";
	expect_labels("tier=db,other=1");
}

static void reset_returns_to_the_configuration(void **state)
{
	(void)state;
	change(LABEL_SET, "tier=web,disk=ssd");
	change(LABEL_UNSET, "rack");
	change(LABEL_RESET, "rack");
	expect_labels("rack=1,tier=web,disk=ssd");
	change(LABEL_RESET, "");
	expect_labels(configured);
}

static void labels_may_fill_the_limit_but_not_exceed_it(void **state)
{
	char labels[LABELS_MAX_LEN + 1], item[129];

	(void)state;
	configured = "";
	for (int i = 0; i < 32; i++) {
		snprintf(item, sizeof(item), "%02d=%0*d", i, i ? 124 : 125, 0);
		change(LABEL_SET, item);
	}
	assert_int_equal(label_overrides_merge(overrides, "00=replaced", labels), OK);
	assert_int_equal(strlen(labels), LABELS_MAX_LEN);
	assert_int_equal(label_overrides_merge(overrides, "a=", labels), ERR_TOO_BIG);
}

static void only_selectable_labels_can_be_set(void **state)
{
	static const char *const valid[] = {"a=", "a=b=c", "example.com/a b=é $(x)", "zones=1"};
	static const char *const invalid[] = {"",       "a",      "=b",      "a=1,b=2",
					      "a!=b",   "a =b",   "a=\"b\"", "a=\tb",
					      "zone=a", "role=a", "node=a"};

	(void)state;
	for (size_t i = 0; i < sizeof(valid) / sizeof(*valid); i++)
		assert_null(label_problem(LABEL_SET, bytes_str(valid[i])));
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_non_null(label_problem(LABEL_SET, bytes_str(invalid[i])));
	assert_null(label_problem(LABEL_UNSET, BYTES("zone")));
	assert_non_null(label_problem(LABEL_UNSET, BYTES("a=b")));
}

static void damaged_file_is_refused(void **state)
{
	(void)state;
	assert_int_equal(label_overrides_parse(BYTES("\n"), overrides), OK);
	assert_int_equal(label_overrides_parse(BYTES("tier=web,rack\n"), overrides), OK);
	expect_labels("disk=hdd,tier=web");
	assert_int_equal(label_overrides_parse(BYTES(""), overrides), ERR_TRUNCATED);
	assert_int_equal(label_overrides_parse(BYTES("tier=we"), overrides), ERR_TRUNCATED);
	assert_int_equal(label_overrides_parse(BYTES("a=\0\0\n"), overrides), ERR_MALFORMED);
	assert_int_equal(label_overrides_parse(BYTES("a=1,a\n"), overrides), ERR_MALFORMED);
}

static void request_keeps_its_wire_format(void **state)
{
	const struct label_request request = {.action = LABEL_UNSET, .items = "x,y"};
	struct label_request decoded;
	struct buffer encoded;

	(void)state;
	buffer_init(&encoded, 64);
	assert_int_equal(label_request_encode(&request, &encoded), OK);
	assert_true(bytes_equal(buffer_bytes(&encoded), BYTES("\x92\x01\xa3x,y")));
	assert_int_equal(label_request_decode(BYTES("\x92\x03\xa1x"), &decoded), ERR_MALFORMED);
	buffer_fini(&encoded);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(set_adds_and_replaces, setup),
		cmocka_unit_test_setup(unset_hides_only_what_was_configured, setup),
		cmocka_unit_test_setup(reset_returns_to_the_configuration, setup),
		cmocka_unit_test_setup(labels_may_fill_the_limit_but_not_exceed_it, setup),
		cmocka_unit_test(only_selectable_labels_can_be_set),
		cmocka_unit_test_setup(damaged_file_is_refused, setup),
		cmocka_unit_test(request_keeps_its_wire_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

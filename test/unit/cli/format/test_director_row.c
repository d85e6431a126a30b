#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/format/director_row.h"
#include "core/base/limits.h"
#include "core/proto/listing.h"

#define REDUNDANT "tolerates the loss of any 1"
#define ONE_VOTER "one voter: its loss stops everything"

/* A NULL `name` omits the column. */
static enum health_condition read_row(const char *state, const char *survives, const char *name,
				      uint64_t members)
{
	const char *const columns[] = {"STATE", "SURVIVES", name ? "+CONDITION" : NULL, NULL};
	struct listing_builder listing;
	struct buffer encoded;

	listing_init(&listing, columns, FRAME_MAX);
	listing_text(&listing, state);
	listing_text(&listing, survives);
	if (name)
		listing_text(&listing, name);
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	enum health_condition condition = director_row_condition(buffer_bytes(&encoded), members);
	buffer_fini(&encoded);
	listing_fini(&listing);
	return condition;
}

static void reported_condition_is_used(void **state)
{
	(void)state;
	for (enum health_condition c = 0; c < CONDITION_COUNT; c++)
		assert_int_equal(read_row("coupled", REDUNDANT, health_describe(c)->name, 3), c);
}

static void other_versions_are_assessed_locally(void **state)
{
	(void)state;
	assert_int_equal(read_row("failed-over", REDUNDANT, NULL, 3), CONDITION_OK);
	assert_int_equal(read_row("no-quorum", REDUNDANT, NULL, 1), CONDITION_NO_QUORUM);
	assert_int_equal(read_row("uncoupled", REDUNDANT, NULL, 3), CONDITION_NO_STANDBY);
	assert_int_equal(read_row("uncoupled", ONE_VOTER, NULL, 2), CONDITION_OK);
	assert_int_equal(read_row("uncoupled", ONE_VOTER, NULL, 3), CONDITION_NO_REDUNDANCY);
	assert_int_equal(read_row("held", REDUNDANT, "a-future-name", 3), CONDITION_HELD);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reported_condition_is_used),
		cmocka_unit_test(other_versions_are_assessed_locally),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

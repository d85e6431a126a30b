/* Codec and names for self-test results. */
#include "sched/shared/proto/messages/self_test.h"

#include <stdio.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"

enum { FIELDS = 2 };

struct self_test self_test_of(enum self_test_result result, const char *consequence,
			      const char *cause)
{
	struct self_test test = {.result = result};

	snprintf(test.detail, sizeof(test.detail), "%s: %s", consequence, cause);
	return test;
}

const char *self_test_result_name(enum self_test_result result)
{
	static const char *const names[] = {
		[SELF_TEST_NONE] = "none",
		[SELF_TEST_PASSED] = "passed",
		[SELF_TEST_DEGRADED] = "degraded",
		[SELF_TEST_FAILED] = "failed",
	};

	must(result <= SELF_TEST_FAILED);
	return names[result];
}

void self_test_encode(struct pack *p, const struct self_test *test)
{
	const bool has_slots = test->finishes_jobs && test->finishing_slots > 0;

	pack_array(p, FIELDS + (uint32_t)(test->finishes_jobs + has_slots));
	pack_u64(p, test->result);
	pack_str(p, test->detail);
	if (test->finishes_jobs)
		pack_bool(p, true);
	if (has_slots)
		pack_u64(p, test->finishing_slots);
}

void self_test_decode(struct unpack *u, struct self_test *out)
{
	uint32_t count = unpack_array(u, FIELDS);
	uint32_t result = unpack_u32(u);

	out->result = result <= SELF_TEST_FAILED ? (enum self_test_result)result : SELF_TEST_NONE;
	unpack_str(u, out->detail, sizeof(out->detail));
	text_sanitize(out->detail, false);
	out->finishes_jobs = count > FIELDS && unpack_bool(u);
	const uint32_t slots = count > FIELDS + 1 ? unpack_u32(u) : 0;

	out->finishing_slots = out->finishes_jobs ? (uint32_t)min_u64(slots, SLOTS_MAX) : 0;
	if (unpack_err(u) == OK && count > FIELDS + 1)
		unpack_skip(u, count - FIELDS - 2);
}

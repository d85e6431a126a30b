/* The cluster's policy: its record, its messages, and its text, which must print as it was read. */
#include <string.h>

#include "core/base/must.h"
#include "core/config/policy.h"
#include "sched/shared/api/policy.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes body = bytes_of(data, size);
	struct policy policy, again;

	ROUND_TRIP(policy_record, body);
	ROUND_TRIP(policy_change, body);
	ROUND_TRIP(policy_status, body);
	if (policy_parse(body, &policy) != OK)
		return 0;
	const struct policy_text text = policy_format(&policy);

	must_ok(policy_parse(bytes_str(text.s), &again));
	must(strcmp(policy_format(&again).s, text.s) == 0);
	return 0;
}

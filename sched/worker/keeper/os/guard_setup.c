/* Sets up the endpoint filter, or words the reason why it cannot. */
#include "sched/worker/keeper/os/guard_setup.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "sched/worker/spawn/endpoint_filter.h"

#define OR_USE_A_KEY ", or give the node AWS_ACCESS_KEY_ID in place of a role"

static enum endpoint_filter_result deny_endpoints(const struct credential_guard *guard,
						  const char *slots_dir)
{
	for (uint32_t i = 0; i < guard->endpoint_count; i++) {
		const enum endpoint_filter_result result =
			endpoint_filter_deny(guard->endpoints[i].addr);

		if (result != ENDPOINT_FILTER_WORKS)
			return result;
	}
	return endpoint_filter_try(slots_dir);
}

static struct self_test failure(const char *remedy)
{
	struct self_test test = {.result = SELF_TEST_FAILED};

	snprintf(test.detail, sizeof(test.detail),
		 "they could get this node's DynamoDB credentials; %s, or set job_isolation = no",
		 remedy);
	return test;
}

static struct self_test describe(enum endpoint_filter_result result)
{
	char remedy[GUARD_REMEDY_MAX + 16];

	switch (result) {
	case ENDPOINT_FILTER_WORKS:
		break;
	case ENDPOINT_FILTER_NOT_LOADED:
		return failure("start the keeper as root with access to BPF" OR_USE_A_KEY);
	case ENDPOINT_FILTER_NO_CGROUP:
		return failure("give jobs cgroup v2 (see job_cgroup)" OR_USE_A_KEY);
	case ENDPOINT_FILTER_NEEDS_ROOT:
		return failure("use Linux 5.19 or later" OR_USE_A_KEY);
	case ENDPOINT_FILTER_FAILED:
		snprintf(remedy, sizeof(remedy), "repair cgroup BPF (%.32s)" OR_USE_A_KEY,
			 strerror(errno));
		return failure(remedy);
	}
	return (struct self_test){.result = SELF_TEST_PASSED};
}

struct self_test guard_setup_apply(const struct credential_guard *guard, const char *slots_dir)
{
	const bool has_endpoints = guard->endpoint_count > 0;
	const struct self_test test =
		describe(has_endpoints ? deny_endpoints(guard, slots_dir) : ENDPOINT_FILTER_WORKS);

	endpoint_filter_enable(has_endpoints && test.result == SELF_TEST_PASSED);
	return guard->remedy[0] != '\0' ? failure(guard->remedy) : test;
}

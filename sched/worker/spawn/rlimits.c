/* Combines the configured limits with the inherited ones. */
#include "sched/worker/spawn/rlimits.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

const unsigned rlimits_resources[JOB_RLIMIT_COUNT] = {RLIMIT_NOFILE, RLIMIT_MEMLOCK, RLIMIT_STACK};

static struct rlimit inherited[JOB_RLIMIT_COUNT];
static bool has_inherited;

static struct rlimit own_limit(enum job_rlimit limit)
{
	struct rlimit value;
	const int result = getrlimit(rlimits_resources[limit], &value);

	must(result == 0);
	return value;
}

void rlimits_init(void)
{
	if (has_inherited)
		return;
	has_inherited = true;
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		const rlim_t most = limit == JOB_RLIMIT_NOFILE ? JOB_OPEN_FILES_MAX : RLIM_INFINITY;

		inherited[limit] = own_limit(limit);
		if (inherited[limit].rlim_max < most)
			(void)setrlimit(rlimits_resources[limit],
					&(struct rlimit){inherited[limit].rlim_cur, most});
	}
}

struct launch_rlimits rlimits_choose(const struct job_rlimits *configured)
{
	struct launch_rlimits limits = {0};

	must(has_inherited);
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++) {
		const uint64_t wanted = configured->values[limit];
		struct rlimit *value = &limits.values[limit];

		*value = inherited[limit];
		if (wanted == 0)
			continue;
		value->rlim_cur = min_u64(wanted, own_limit(limit).rlim_max);
		value->rlim_max = max_u64(value->rlim_max, value->rlim_cur);
		if (value->rlim_cur < wanted)
			limits.capped_mask |= 1u << limit;
	}
	return limits;
}

void rlimits_log_capped(const struct launch_rlimits *limits, const char *prefix)
{
	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++)
		if (limits->capped_mask & (1u << limit))
			fprintf(stderr,
				"%sjobs get less than %s, because the hard limit cannot be raised: "
				"limit=%llu\n",
				prefix, job_rlimit_setting(limit)->name,
				(unsigned long long)limits->values[limit].rlim_cur);
}

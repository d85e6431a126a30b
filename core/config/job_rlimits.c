/* Parses job_open_files, job_locked_memory and job_stack_size. */
#include "core/config/job_rlimits.h"

#include <strings.h>

#include "core/base/text.h"

/* The minimums leave a job's helpers enough to start it. */
static const struct {
	enum setting_id id;
	uint64_t min;
	const char *expected;
} rules[JOB_RLIMIT_COUNT] = {
	[JOB_RLIMIT_NOFILE] = {SETTING_job_open_files, 256, "a number from 256 to 1048576"},
	[JOB_RLIMIT_MEMLOCK] = {SETTING_job_locked_memory, 64 << 10,
				"`unlimited` or a size of at least 64KiB"},
	[JOB_RLIMIT_STACK] = {SETTING_job_stack_size, 4 << 20,
			      "`unlimited` or a size of at least 4MiB"},
};

const struct setting *job_rlimit_setting(enum job_rlimit limit)
{
	return config_setting(rules[limit].id);
}

static bool parse_value(enum job_rlimit limit, const char *text, uint64_t *out)
{
	if (limit == JOB_RLIMIT_NOFILE)
		return text_to_u64(text, out) == OK && *out <= JOB_OPEN_FILES_MAX;
	*out = JOB_RLIMIT_UNLIMITED;
	return strcasecmp(text, "unlimited") == 0 || text_to_size(text, out) == OK;
}

const char *job_rlimit_parse(const struct config *c, enum job_rlimit limit, uint64_t *out)
{
	const char *text = (const char *)c + job_rlimit_setting(limit)->offset;
	uint64_t value;

	*out = 0;
	if (text[0] == '\0')
		return NULL;
	if (!parse_value(limit, text, &value) || value < rules[limit].min)
		return rules[limit].expected;
	*out = value;
	return NULL;
}

struct job_rlimits job_rlimits_of(const struct config *c)
{
	struct job_rlimits limits;

	for (enum job_rlimit limit = 0; limit < JOB_RLIMIT_COUNT; limit++)
		(void)job_rlimit_parse(c, limit, &limits.values[limit]);
	return limits;
}

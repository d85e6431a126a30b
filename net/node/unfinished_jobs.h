/* The attempts that outlive a node's exit, and whose end no director has acknowledged. */
#pragma once

#include <stdint.h>

struct unfinished_jobs {
	uint32_t staying;
	uint32_t moving; /* of jobs with `always`, which a stop ends instead of waiting for them */
};

static inline uint32_t unfinished_jobs_count(struct unfinished_jobs jobs)
{
	return jobs.staying + jobs.moving;
}

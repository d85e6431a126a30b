/* The identity of an attempt. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

/* In `step`: the attempt only resolves the image's tag (director/control/jobs/image_pin.h). */
#define ATTEMPT_RESOLVES_IMAGE (1u << 16)
/* In `step` of a request for result files: read CHECKPOINT_FILE instead. */
#define ATTEMPT_CHECKPOINT (1u << 17)
/* In `step` of such a request, a move or a copy: the attempt's output (exec/output_archive.h). */
#define ATTEMPT_OUTPUT (1u << 18)

struct attempt {
	struct id job;
	uint32_t step;
	uint32_t number; /* from 1 */
};

static inline struct attempt attempt_output(struct attempt attempt)
{
	attempt.step |= ATTEMPT_OUTPUT;
	return attempt;
}

static inline bool attempt_is_output(struct attempt attempt)
{
	return attempt.step & ATTEMPT_OUTPUT;
}

/* Without the flags that select one of its files. */
static inline struct attempt attempt_itself(struct attempt attempt)
{
	attempt.step &= ~(ATTEMPT_CHECKPOINT | ATTEMPT_OUTPUT);
	return attempt;
}

static inline bool attempt_equal(struct attempt a, struct attempt b)
{
	return id_equal(a.job, b.job) && a.step == b.step && a.number == b.number;
}

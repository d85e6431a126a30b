/* Fetches the short output of ended array elements in bulk. Following them one by one is slower
 * than a cluster runs them, so they would leave the history unread. */
#ifndef CLI_JOB_ARRAY_LOOKAHEAD_H
#define CLI_JOB_ARRAY_LOOKAHEAD_H

#include "cli/client/local.h"
#include "sched/job/array.h"

#define LOOKAHEAD_COUNT 256u

struct element_output {
	uint32_t index;
	bool is_complete; /* the element has ended, and `text` is all its output */
	uint32_t stream;
	struct buffer text;
};

/* The caller sets `array` and `range`, and leaves the rest zero. */
struct array_lookahead {
	struct id array;
	const struct job_array *range;
	struct element_output elements[LOOKAHEAD_COUNT];
	uint32_t count, next;
};

/* Call for every index in order. Returns NULL if the element has to be followed instead. */
const struct element_output *array_lookahead_next(struct array_lookahead *ahead, struct client *c,
						  uint32_t index);
void array_lookahead_fini(struct array_lookahead *ahead);

#endif

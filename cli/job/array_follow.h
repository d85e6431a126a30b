/* What the elements of an array write, each after the one before it, while they run: as one command after the other would. */
#ifndef CLI_JOB_ARRAY_FOLLOW_H
#define CLI_JOB_ARRAY_FOLLOW_H

#include "cli/job/follow.h"

/* `f` is of the array. As follow(), with the outcome of the whole. */
MUST_USE int follow_array(struct client *c, const struct follow_options *options,
			  struct follow_result *out);

#endif

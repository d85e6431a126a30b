/* Streams the output of an array job in index order, as if its elements ran one after another. */
#ifndef CLI_JOB_ARRAY_FOLLOW_H
#define CLI_JOB_ARRAY_FOLLOW_H

#include "cli/job/follow.h"

/* Like follow_job(), where options->job is an array. The result is that of the whole array. */
MUST_USE int follow_array(struct client *c, const struct follow_options *options,
			  struct follow_result *out);

#endif

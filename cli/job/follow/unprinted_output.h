/* Saves the output that a sweep's command has taken but not printed, because the cluster need not keep it.
 *
 * It goes to the files `stdout` and `stderr` in a new directory, witan-output-ID-XXXXXX, beside the temporary
 * files. Each line starts with its element's index, as in `witan logs`. */
#pragma once

#include "cli/job/follow/ordered_output.h"
#include "cli/job/job_detail.h"

/* Says on stderr where it is, if there is any. */
void unprinted_output_save(struct ordered_output *o, const struct job_elements *array);
/* Names the directories that this user's commands have saved for the array. */
void unprinted_output_mention(struct id array);

/* Streams the output of an array job in index order, as if its elements ran one after another. */
#pragma once

#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/follow.h"

/* Between these calls, the history treats the array as if it had --keep. They report no failure:
 * lost output shows later. The second keeps the client's error. */
void array_reading_begin(struct client *c, struct id array);
void array_reading_end(struct client *c, const struct follow_options *options, bool is_finished);
/* Without those: tell that a sweep's output has been gathered, as of the last round. */
void array_reading_finish(const struct element_rounds *rounds);

/* Like follow_job(), where options->job is an array. The result is that of the whole array.
 * report_progress shows the counts of its elements on a terminal. With `stages_files`, it also fetches
 * files for a later download_results() in the current directory (cli/job/files/early_download.h). */
MUST_USE int follow_array(struct client *c, const struct follow_options *options, bool stages_files,
			  struct follow_result *out);

/* Says that the output of so many elements is missing only until their worker returns. */
void array_report_unreachable(struct id array, uint32_t count);

/* Indexes for one call. */
#define ARRAY_LOGS_MAX 10000u

struct array_logs {
	uint32_t lost;        /* elements whose output is incomplete or gone */
	uint32_t unreachable; /* others, whose worker may return */
	uint32_t next_index;  /* the first that ARRAY_LOGS_MAX left out, or 0 */
};

/* Print the output of the `selected` elements, or of all if that is NULL. Each line starts with its
 * element's index. After a complete read, the output is no longer needed. Returns what follow_job() does. */
MUST_USE int follow_array_logs(struct client *c, const struct follow_options *options,
			       const struct job_array *selected, struct array_logs *out);

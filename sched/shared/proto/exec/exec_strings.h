/* Converts a msgpack array of strings to the form that execve takes. */
#pragma once

#include "sched/shared/proto/exec/exec_options.h"

/* `packed` must have been validated. The list ends with NULL, and has room for `spare` more
 * entries. Pointers and strings share one allocation, which the caller frees. */
const char **exec_strings_decode(struct bytes packed, uint32_t spare);
/* Whether the job has an image, output files, a warning or a check, which the supervisor gets as
 * arguments. */
bool exec_command_is_wrapped(const struct exec_options *options);
/* Like exec_strings_decode(), for a job's command with those arguments. The job's timeout counts
 * from `now_us`. */
const char **exec_command_decode(struct bytes command, const struct exec_options *options,
				 uint64_t now_us);

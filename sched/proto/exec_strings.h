/* Converts a msgpack array of strings to the form that execve takes. */
#ifndef SCHED_PROTO_EXEC_STRINGS_H
#define SCHED_PROTO_EXEC_STRINGS_H

#include "sched/proto/exec_options.h"

/* `packed` must have been validated. The list ends with NULL, and has room for `spare` more
 * entries. Pointers and strings share one allocation, which the caller frees. */
const char **exec_strings_decode(struct bytes packed, uint32_t spare);
/* The same for a job's command, which witan-image starts if the job has an image. */
const char **exec_command_decode(struct bytes command, const struct exec_options *options);

#endif

/* Encodes the command that follows `--`.
 *
 * With `--env PATH`, a worker that lacks one of the submitter's directories would find the system's
 * program of the same name. So a program from such a directory gets its whole path. If the submitter's
 * Python is in another such directory, a shell first checks that the worker has it, because scripts
 * start Python by its name. */
#pragma once

#include "cli/base/options.h"
#include "core/base/bytes.h"
#include "sched/shared/job/spec/spec.h"

/* Prints any error and returns the exit code. */
int command_words_encode(const struct command_line *line, struct buffer *out);
/* The same for the commands of a job file with --here. The spec then borrows from `storage`. */
int command_words_tie_steps(struct job_spec *spec, struct buffer *storage);

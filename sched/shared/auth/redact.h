/* Hides the environment values of a stored job file from callers who do not own it. Such a file
 * cannot have `secret` lines, so `env` is where credentials end up. */
#pragma once

#include "core/base/bytes.h"

/* Append `text` to `out`, with each `env = NAME=value` as `env = NAME=*`. `out` must have room for
 * `text`; the result is never longer. */
void redact_job_file(struct bytes text, struct buffer *out);

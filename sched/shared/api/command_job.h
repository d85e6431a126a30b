/* Writes the job file for a single command, for calendar entries, which store only job files. */
#pragma once

#include "core/base/bytes.h"

/* Append the file to `out`. Fails with ERR_MALFORMED if an argument contains a line break, and with
 * ERR_FULL at the buffer's limit. */
MUST_USE enum err command_job_format(const char *const *argv, size_t count, struct buffer *out);

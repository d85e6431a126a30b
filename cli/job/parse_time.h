/* A time that a person types for something to begin at. */
#ifndef CLI_JOB_PARSE_TIME_H
#define CLI_JOB_PARSE_TIME_H

#include <stdint.h>

#include "core/base/err.h"

#define START_TIME_FORMATS "a time like 14:30, 2026-12-24T18:00, 2026-12-24T17:00:00Z or +10m"

/* Wall clock, of this machine's time zone unless the text says UTC (Z). `14:30` is the next one to come, `+10m` is from now
 * on. ERR_MALFORMED: none of these. One that has passed is told by the number. */
MUST_USE enum err parse_start_time(const char *text, uint64_t now_us, uint64_t *out_us);

#endif

/* Parses the times given to --at, --since and --until. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"

#define START_TIME_FORMATS "a time like 14:30, 2026-12-24T18:00, 2026-12-24T17:00:00Z or +10m"

/* Convert `text` to wall-clock time. It is local time unless it ends in Z or an offset. `14:30` is the next
 * occurrence and `+10m` is relative to now_us. The result may be in the past. Returns ERR_MALFORMED
 * for any other format. */
MUST_USE enum err parse_start_time(const char *text, uint64_t now_us, uint64_t *out_us);

enum day_zone { DAY_LOCAL, DAY_UTC };

/* The start of the day for `today` and `yesterday`. Returns false for any other text. */
MUST_USE bool parse_day_name(const char *text, uint64_t now_us, enum day_zone zone,
			     uint64_t *out_us);

/* Doctor's report. Each finding is one line: the check, its result and, for a failure, the fix.
 *
 * Table output is printed line by line, because some checks take seconds. Other formats are
 * rendered at the end, from a listing with an extra `ok` column: true, false, or nil if skipped. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cli/format/render.h"
#include "core/proto/listing.h"

#define FINDING_MAX 640u /* size of one cell, in bytes */

struct findings {
	enum output_format output_format;
	bool colour;
	uint32_t failure_count;
	struct listing_builder listing;
};

void findings_init(struct findings *f, enum output_format output_format);
/* Report a passed check. `format` gives details and may be "". */
void finding_ok(struct findings *f, const char *check, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Report a failed check. `fix` may be "". */
void finding_failed(struct findings *f, const char *check, const char *fix, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Report why a check could not run. This does not count as a failure. */
void finding_skipped(struct findings *f, const char *check, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Report a problem that does not count as a failure. Its `ok` is nil. */
void finding_warning(struct findings *f, const char *check, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Print any remaining output and free `f`. Returns EXIT_ERROR if a check failed, else EXIT_OK. */
int findings_finish(struct findings *f);

/* Split a message whose producer ends it with a remedy that starts with the constant `fix`. Cuts
 * `message` before the remedy and its punctuation, and returns the remedy, or "" if there is
 * none. */
const char *finding_split_fix(char *message, const char *fix);

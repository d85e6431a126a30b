/* Doctor's report. Each finding is one line: the check, its result and, for a failure, the fix.
 *
 * Table output is printed line by line, because some checks take seconds. Other formats are
 * rendered at the end, from a listing with an extra `ok` column: true, false, or nil if skipped.
 * An entry of the problem list also has its `kind`, `subject` and `since` there. */
#pragma once

#include <stdint.h>

#include "cli/format/render.h"
#include "cli/view/view.h"
#include "core/proto/listing.h"
#include "sched/shared/api/problem.h"

#define FINDING_MAX 640u /* size of one cell, in bytes */

struct findings {
	enum output_format output_format;
	const struct screen *screen; /* or NULL */
	bool colour;
	uint32_t failure_count;
	struct listing_builder listing;
};

enum verdict { VERDICT_OK, VERDICT_FAILED, VERDICT_SKIPPED };

void findings_init(struct findings *f, enum output_format output_format);
/* Show only the progress, and at the end a view that starts with the verdict. */
void findings_use_view(struct findings *f, const struct screen *screen);
void finding_add(struct findings *f, const char *check, enum verdict verdict, const char *fix,
		 const char *prefix, const char *format, ...) __attribute__((format(printf, 6, 7)));
/* These end with a format for the details, which may be "" for a passed check. So may `fix`. */
#define finding_ok(f, check, ...) finding_add(f, check, VERDICT_OK, "", "ok", __VA_ARGS__)
#define finding_failed(f, check, fix, ...)                                                         \
	finding_add(f, check, VERDICT_FAILED, fix, "", __VA_ARGS__)
/* A check that could not run, and a problem that is no failure. Their `ok` is nil. */
#define finding_skipped(f, check, ...)                                                             \
	finding_add(f, check, VERDICT_SKIPPED, "", "not checked", __VA_ARGS__)
#define finding_warning(f, check, ...)                                                             \
	finding_add(f, check, VERDICT_SKIPPED, "", "warning", __VA_ARGS__)
/* A failure, a warning or a skipped check, according to `severity`. */
void findings_add_problem(struct findings *f, const char *check, const struct problem *problem,
			  enum problem_severity severity, const char *state, const char *fix);
/* Print any remaining output and free `f`. Returns EXIT_ERROR if a check failed, else EXIT_OK. */
int findings_finish(struct findings *f);

/* Split a message whose producer ends it with a remedy that starts with the constant `fix`. Cuts
 * `message` before the remedy and its punctuation, and returns the remedy, or "" if there is
 * none. */
const char *finding_split_fix(char *message, const char *fix);

/* What was checked, one line each: `check  ok|what is wrong  the fix`.
 *
 * For people each line is printed as soon as it is known: some checks take seconds. For programs it is a sheet like every
 * listing, with one more column: true, false, or nil for what could not be checked. */
#ifndef CLI_DOCTOR_FINDINGS_H
#define CLI_DOCTOR_FINDINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "cli/format/render.h"
#include "core/proto/listing.h"

#define FINDING_MAX 640u /* bytes of one cell */

struct findings {
	enum output_format output_format;
	bool colour;
	uint32_t failure_count;
	struct listing_builder listing;
};

void findings_init(struct findings *f, enum output_format output_format);
/* All is well; `format` says what was found, "" nothing more. */
void finding_ok(struct findings *f, const char *check, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* `fix` is copied. */
void finding_failed(struct findings *f, const char *check, const char *fix, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Could not be checked, and why: that alone is no fault. */
void finding_skipped(struct findings *f, const char *check, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Prints what is still to be printed. EXIT_OK when nothing was bad, else EXIT_ERROR. */
int findings_finish(struct findings *f);

/* Of a sentence that ends with what helps (`what: fix`): where the fix begins, the colon cut off; "" when there is none. */
const char *finding_split_fix(char *message);

#endif

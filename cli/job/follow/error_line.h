/* Picks the line of a job's stderr that says what went wrong. */
#pragma once

#include "core/base/bytes.h"

struct error_line {
	char s[200];
};

/* The last line that is not indented and has one of the words error, exception, fatal or panic, since a
 * trace or a note may follow it. Otherwise the last that is not indented, or not blank, or else "".
 * witan's own lines, such as an image's progress, count only if there are no others. If `is_cut`, the
 * text may begin within a line.
 * The result is safe to print: colours are dropped, and other control characters replaced. */
struct error_line error_line_find(struct bytes text, bool is_cut);

/* The values that an element reports, as a JSON object or as one line of output. No I/O.
 *
 * A list of metrics has, for each, its name and a NUL, then its kind, its text and a NUL. In a row's list, an
 * item of the kind METRIC_FILE says where the following ones come from.
 *
 * A name depends only on the value's own source. It has METRIC_NESTED between the keys of nested objects, and
 * METRIC_REPEATED and a number after a key that the source repeats. No key has either byte, as keys are UTF-8. */
#pragma once

#include "core/base/bytes.h"

#define METRICS_SOURCE_MAX (64u << 10)
#define METRIC_OF_LINE     "value"
#define METRIC_NESTED      "\xff"
#define METRIC_REPEATED    "\xfe"
#define METRIC_NAMES_MAX   (1u << 29) /* more than any index holds */

enum metric_kind {
	METRIC_ABSENT, /* only in a table's cell */
	METRIC_NULL = 'n',
	METRIC_LITERAL = 'l', /* a JSON number as it was written, `true` or `false` */
	METRIC_TEXT = 't',    /* also NaN and the infinities, which JSON lacks */
	METRIC_LIST = 'a',    /* valid JSON */
	METRIC_FILE =
		'f', /* has a file's label and generic label, and then its pattern and a NUL */
};

struct metric {
	struct bytes name, text;
	enum metric_kind kind;
};

/* See metric_label.h. All are empty for the output. */
struct metric_file {
	struct bytes label, generic_label, pattern;
};

/* Reads a list. Start with only `rest` set. */
struct metric_list {
	struct bytes rest;
	struct metric_file file; /* of the metric that was removed last */
};

/* These two replace the content of `out`, with all values of the source or with none. They return false
 * for what looks like an object or a single line, but is invalid or too large. */
bool metrics_read_object(struct bytes text, struct buffer *out);
/* The last object that begins a line, or else the only line. `text` is the end of the output, and exceeds
 * METRICS_SOURCE_MAX if the output does. */
bool metrics_read_output(struct bytes text, struct buffer *out);

struct metrics_source {
	const char *name;
	struct buffer metrics;
	struct buffer label, generic_label, pattern; /* as in struct metric_file */
};

/* Replaces the content of `out`. A file without metrics is listed too. */
void metrics_merge(const struct metrics_source *sources, uint32_t count, struct buffer *out);
/* Remove the first metric. Returns false at the end. */
bool metrics_next(struct metric_list *list, struct metric *out);
/* Remove all before the next file's metrics. Returns false at the end. */
bool metrics_next_file(struct metric_list *list);

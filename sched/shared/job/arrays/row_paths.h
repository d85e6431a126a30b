/* Columns in the paths of `upload` and `download`.
 *
 * A value is text: it is no wildcard, and cannot lead out of the directory that its path starts in.
 * `\{name}` and `${name}` are no placeholders. */
#pragma once

#include "sched/shared/job/arrays/columns.h"

enum row_path_kind {
	ROW_PATH_UPLOAD,   /* a local path */
	ROW_PATH_DOWNLOAD, /* a pattern */
};

bool row_path_has_column(const struct columns *columns, struct bytes path);
/* Replaces the content of `out`, which is empty if the path is one placeholder without a value.
 * Returns NULL, or what is wrong with a value. */
const char *row_path_expand(struct bytes path, const struct columns *row, enum row_path_kind kind,
			    struct buffer *out);
/* Append the element's patterns for those of its array, each followed by a newline. */
const char *row_paths_expand_downloads(struct bytes patterns, const struct columns *row,
				       struct buffer *out);

/* The columns in which some value is more than a wildcard matches. Starts zeroed. */
struct value_shapes {
	bool has_slash[COLUMNS_MAX];
	bool is_hidden[COLUMNS_MAX]; /* it has a component that starts with a dot */
};

void value_shapes_add(struct value_shapes *shapes, const struct columns *row);
/* Append a pattern without columns that matches whatever `pattern` gives for those rows. */
const char *row_path_widen(struct bytes pattern, const struct columns *columns,
			   const struct value_shapes *shapes, struct buffer *out);

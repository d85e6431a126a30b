/* The files of one array element, within an upload that has those of all elements.
 *
 * A selection names some parts of that upload's root, and the extents of a piece of a manifest:
 *
 *     count:u16  count x position:u16  extents
 *
 * The selection that all elements share and an element's own give an ordinary root (blob_parts.h).
 * No scheduler stores that root: each can build it, and a worker fetches it like any other. */
#pragma once

#include "sched/shared/proto/files/blob_parts.h"

/* `is_used` has an item for each part of the whole root. */
MUST_USE enum err part_selection_encode(const bool *is_used, uint32_t part_count,
					struct bytes extents, struct buffer *out);
/* Replaces the content of `out` with the element's root. */
MUST_USE enum err part_selection_build_root(const struct blob_parts *whole, struct bytes shared,
					    struct bytes own, struct buffer *out);
/* The id of a root with this valid content. */
struct blob_id part_selection_root_id(struct bytes root, uint32_t uid);

/* What a row holds of its element's upload. */
struct row_selection {
	struct blob_id root; /* without its uid */
	struct bytes own;    /* borrowed */
};

MUST_USE enum err row_selection_encode(const struct row_selection *selection, struct buffer *out);
MUST_USE enum err row_selection_decode(struct bytes encoded, struct row_selection *out);

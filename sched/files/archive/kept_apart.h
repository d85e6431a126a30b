/* Remembers which files in a download's directory were kept apart, such as `r.element-2`, so that a later
 * download of `r` does not leave them beside its own result. A name alone could also be the user's.
 *
 * The record is a hidden file of NUL-terminated names, which exists only while it lists any. The Python
 * package uses it too. */
#pragma once

#include "core/base/bytes.h"

#define KEPT_APART_RECORD ".witan-kept-apart"

/* The lengths of `d.element-2` and `d`, for the name `d.element-2/f`. Both are 0 if it has no suffix. */
struct apart_name {
	size_t len, original_len;
};

struct apart_name apart_name_of(const char *name);
/* Both print their errors. No record reads as an empty one. */
bool kept_apart_read(int directory, struct buffer *out);
bool kept_apart_write(int directory, struct bytes names);

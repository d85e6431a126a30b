/* Prefixes, trimming and copying of byte slices. */
#pragma once

#include "core/base/bytes.h"

bool bytes_has_prefix(struct bytes text, struct bytes prefix);
/* Remove `prefix` from `text` if it begins with it. Returns whether it did. */
bool bytes_strip_prefix(struct bytes *text, struct bytes prefix);
/* Remove any of the ASCII `characters` from both ends. For what people write, see text_trim(). */
struct bytes bytes_trim(struct bytes text, const char *characters);
/* Copy as much of `text` as fits, and terminate it. Returns false if it was truncated. */
bool bytes_to_string(struct bytes text, char *out, size_t size);

/* buffer_append(), for a caller that knows that `data` fits. */
void buffer_must_append(struct buffer *b, struct bytes data);
/* Move bytes from `in` until the buffer holds `len`. Returns ERR_TRUNCATED if `in` runs out. */
MUST_USE enum err buffer_fill(struct buffer *b, struct bytes *in, size_t len);

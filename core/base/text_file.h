/* The encodings and line endings of text files that people write. */
#pragma once

#include "core/base/bytes.h"

/* Convert a file's content, in place, to text with LF line endings and no byte order mark. UTF-16
 * with a byte order mark becomes UTF-8; all other bytes are kept. A lone CR ends a line only in a
 * file without LF.
 *
 * Returns NULL, or a static message that says why the content is not usable text. */
const char *text_file_normalize(struct buffer *text);
/* The same for borrowed content, except that the caller must report NUL bytes, with their line.
 * Always initializes `out`. */
const char *text_file_copy(struct bytes content, struct buffer *out);

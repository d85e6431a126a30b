/* Changes one setting in the text of a configuration file and preserves everything else. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"

/* Set `key = value` under [section]. Replaces the key's lines, including commented-out ones.
 * Otherwise appends to the section, creating it if needed. On failure (ERR_FULL, ERR_TOO_BIG)
 * `text` is unchanged. */
MUST_USE enum err config_edit_set(struct buffer *text, const char *section, const char *key,
				  const char *value);

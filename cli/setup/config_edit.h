/* Changing one line of a configuration file without touching the rest: what a person wrote stays. */
#ifndef CLI_SETUP_CONFIG_EDIT_H
#define CLI_SETUP_CONFIG_EDIT_H

#include "core/base/bytes.h"
#include "core/base/err.h"

/* Sets `key = value` under [section] in the text: its line is replaced (a commented one too), else it is added at the
 * end of its section, which is made when it is missing. ERR_FULL beyond the buffer's limit; the text is then unchanged. */
MUST_USE enum err config_edit_set(struct buffer *text, const char *section, const char *key,
				  const char *value);

#endif

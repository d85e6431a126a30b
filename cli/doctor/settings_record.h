/* Reads the record of how a node was configured:
 *
 *     PID
 *     CONFIGURATION FILE    an empty line if it has none
 *     NAME=VALUE            its role, and each flag or variable that is not a secret
 *     NAME                  each that is a secret
 */
#pragma once

#include "core/config/config.h"

/* Points into the decoded text. */
struct settings_record {
	uint32_t pid;
	const char *path;
	char *lines; /* those that are not applied yet, or NULL */
};

/* Changes `text`. */
MUST_USE enum err settings_record_decode(char *text, struct settings_record *out);
/* Set what `config` has from no flag or variable. If that includes a secret, `secret` names it. */
MUST_USE enum err settings_record_apply(struct settings_record *record, struct config *config,
					const char **secret, char error[CONFIG_ERROR_MAX]);

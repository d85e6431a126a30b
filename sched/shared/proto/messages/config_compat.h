/* Compatibility check between a worker and the director.
 *
 * Each side lists its protocol version and the settings that must match across the cluster as
 * `name=value name=value ...` (core/config/config.h). Names that only one side knows are ignored,
 * so that versions can be mixed during an upgrade. */
#pragma once

#include <stdint.h>

#define CONFIG_DIFF_MAX 160u

/* Return whether any setting differs. `diff` receives each such setting with both values, or "". */
bool config_compat_differs(const char *worker, const char *director, char diff[CONFIG_DIFF_MAX]);
/* The list's lease_s in milliseconds, or 0 if it has no valid one. */
uint32_t config_compat_lease_ms(const char *settings);

/* What must be identical where work is shared, and differs: settings marked `same`, and the protocol's version, each side's as
 * one text `name=value name=value …` (core/config/config.h). What only one side knows is no difference: two versions of the
 * program live in one cluster while it is upgraded. */
#ifndef SCHED_PROTO_CONFIG_COMPAT_H
#define SCHED_PROTO_CONFIG_COMPAT_H

#include <stdbool.h>

#define CONFIG_DIFF_MAX 160u

/* True when they differ, with the settings and both values in `why`: `lease_s is 20, the director's 60`. */
bool config_compat_differs(const char *worker, const char *director, char diff[CONFIG_DIFF_MAX]);

#endif

/* Creates the directories that a job's download paths lie in, before its command starts. */
#pragma once

#include "core/base/bytes.h"

/* Each pattern counts up to its first wildcard. This follows no link, and creates nothing that matches
 * `excluded`. A failure is left for the command to report, which may not need the directory. Returns
 * whether it has created any. */
bool output_parents_create(struct bytes patterns, struct bytes excluded);

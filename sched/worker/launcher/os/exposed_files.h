/* Looks for files that one of root's commands runs, and that another user can change. */
#pragma once

#include "sched/worker/launcher/os/settings.h"

/* Writes "SETTING runs PATH" for the first, or "". Gives up soon if a file system hangs. */
void exposed_files_describe(const struct launcher_settings *settings, char *out, size_t size);

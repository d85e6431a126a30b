/* Checks the files, directories and programs that settings name, before they are saved. */
#pragma once

#include "cli/setup/install.h"

/* Only settings that were given as flags are checked. Returns an exit code, and prints a warning or
 * an error for a file that cannot be used. */
int setting_files_check(const struct install *install, const struct config *config);

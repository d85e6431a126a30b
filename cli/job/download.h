/* Copies the result files of an ended job or array from its workers. */
#pragma once

#include "cli/client/local.h"

/* Creates `directory` if necessary. Copies what it can, prints what it cannot, and returns the exit
 * code. */
int download_results(struct client *c, const char *job, const char *directory);

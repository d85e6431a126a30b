/* Decides whether a results directory is finished, so that the next stage can take it. One that has
 * unfinished or failed rows is refused, or only warned of once the user has deleted its .witanignore. */
#pragma once

#include "cli/job/sweep/results_directory.h"

/* Whether the row has succeeded, and all its files are in place. */
bool finished_results_include(const struct results_directory *d, const struct results_entry *entry);
/* Whether the user has accepted the directory as it is. */
bool finished_results_are_waived(const struct results_directory *d);
/* Prints the problem, and returns the exit code. */
int finished_results_check(const struct results_directory *d);

/* Reduces a workload that fails a check, until no single simplification keeps the failure. */
#pragma once

#include "test/sim/schedule/check.h"

/* Returns the status of the failure, as from wait(). If that is 0, the workload is unchanged. */
int shrink(const struct check *check, struct workload *workload);

/* The files that witan-files leaves in the spool, for simulated jobs. */
#pragma once

#include "core/base/rng.h"
#include "sched/shared/proto/results/results_footer.h"

/* A RESULTS_FILE or CHECKPOINT_FILE with random entries, up to three blocks long. One in four has no
 * footer, like those of older workers. Valid until the next call. */
struct bytes result_file_generate(struct rng *rng);
/* The same with an archive of `end` bytes, at least 2048. */
struct bytes result_file_of_size(struct rng *rng, size_t end);

/* Slurm jobs that were queued under the rules for dependencies of 0.3.0 and 0.4.0.
 *
 * Such a job keeps those rules:
 *  1. A prerequisite that was cancelled by its own dependency counts as ended.
 *  2. --kill-on-invalid-dep=no has no effect.
 *  3. `aftercorr` waits for the whole array; see old_slurm_aftercorr_is_by_index().
 *
 * Today's options cannot express them. --kill-on-invalid-dep=yes gives the first, but belongs to the
 * prerequisite, and so would also start that job's newer dependents. The third depends on how the
 * other array will end.
 *
 * A job's record does not name its rules. They apply if it was numbered at a level of those releases,
 * which job_numbering.old_rules_end records, and if its client was older than 0.6.0. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

bool old_slurm_level_had_old_rules(uint32_t level);
/* Whether these encoded secrets are those of a Slurm job from a client before 0.6.0. */
bool old_slurm_client_submitted(struct bytes secrets);
/* Whether `aftercorr` decides index by index, given how the other array stands. Otherwise it acts as
 * `afterok`. `unfinished` counts the elements that have neither succeeded nor failed. */
bool old_slurm_aftercorr_is_by_index(bool has_ended, uint32_t unfinished, bool has_all_indexes);

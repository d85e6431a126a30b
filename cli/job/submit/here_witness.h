/* Makes the proof for this process's working directory; see sched/shared/proto/exec/here.h. */
#pragma once

#include "sched/shared/proto/exec/here.h"

/* Fill in the directory's identity, and its witness unless no place for one can be written. Sets errno
 * on failure. `inner_error` gets the errno for a missing inner witness. */
bool here_witness_prove(struct here_proof *proof, int *inner_error);

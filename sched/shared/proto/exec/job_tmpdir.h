/* The temporary directory of an attempt that the keeper starts.
 *
 *     spool/tmp-KEY/work
 *
 * The keeper creates it, and the worker removes it. The outer directory is a guard, as for a workdir
 * (sched/worker/spawn/job_dirs.h). The name is short, because programs put Unix sockets in TMPDIR. */
#pragma once

#include <inttypes.h>

#define TMPDIR_VARIABLE "WITAN_TMPDIR" /* the same as TMPDIR, unless the job sets that */
#define TMPDIR_PREFIX   "tmp-"
#define TMPDIR_GUARD    "spool/" TMPDIR_PREFIX "%016" PRIx64 /* of the key */
#define TMPDIR_INNER    "/work"

/* Finds the jobs of one owner that a name, or `last`, may mean.
 *
 * A name means every job that has it, unless the newest of them succeeds the others:
 *  - A run of a calendar entry succeeds that entry's other runs, and a job with `always` the others with
 *    `always`, once they have ended or are being cancelled.
 *  - A repetition (`job rerun`) succeeds the original and its other repetitions, once they have ended.
 *
 * `last` means the newest job that was started by a request, and so no scheduled run of a calendar entry.
 * If other jobs are named `last`, it means those too until they end.
 *
 * Elements, packing jobs and the jobs of `witan exec` never match. */
#pragma once

#include "sched/shared/auth/owner.h"
#include "sched/shared/job/job.h"

#define JOB_MATCHES_LISTED 10u
/* The search stops at this many matches, so that a long queue of one name is not read. */
#define JOB_MATCHES_COUNTED 1000u

struct director;

struct job_match {
	struct id id;
	uint32_t number;
	uint64_t submitted_us;
	enum job_state state;
	bool is_array;
};

/* Starts zeroed. */
struct job_matches {
	struct job_match newest[JOB_MATCHES_LISTED]; /* newest first */
	uint32_t count;                              /* up to JOB_MATCHES_COUNTED */
	bool may_have_array;
};

/* Reads the records whose name has the same 7-bit hash, and for `last` those newer than the caller's
 * newest, except other owners' active jobs. At worst that is the whole history, as for a filtered listing.
 * An ended job's `owner_hash` cannot exclude it, because that stays when its login is linked to an account. */
struct job_matches job_names_find(struct director *d, const struct owner *owner, const char *name);

/* The attempts whose archives make up the result files of a job. */
#pragma once

#include "sched/shared/job/job.h"

/* An attempt whose archive belongs to the results. RPC_OUTPUT reads it. */
struct result_source {
	struct attempt attempt;
	struct id worker;
	bool succeeded;          /* otherwise it may have been killed before it saved any */
	uint32_t index;          /* of an array element */
	struct id copy_node;     /* serves a copy, if the director knows of one */
	bool was_lost;           /* set only beside the source of another attempt */
	bool is_no_confirmation; /* reading it must not count as a confirmation */
	/* Confirmed before the rest of its array. If it is gone, the rest can still be confirmed. */
	bool was_confirmed;
	bool worker_is_removed; /* and the director knows of no copy */
	/* The job has saved files: certainly in this attempt, or perhaps in another step or task. */
	bool has_saved, may_have_saved;
	/* Of the whole job or element, which can fail although every attempt has succeeded. */
	bool job_has_failed;
	uint32_t job_end_reason;            /* enum end_reason */
	char worker_name[NAME_MAX_LEN + 1]; /* only for clients; empty if it is unknown */
};

/* Returns their number, which is at most one for each step: copies are recorded by step.
 * Later ones override earlier ones. An array itself has none. */
uint32_t result_sources_list(const struct job *job, struct result_source out[STEPS_MAX]);
/* If the last attempt of a resumed job saved nothing, the last one that did stands in. */
bool result_sources_have_stand_in(const struct job *job);
/* For an ended job. Files that are known to exist also stand in for a lost last attempt, until its
 * worker returns with an archive. */
bool result_sources_omit_lost_attempt(const struct job *job);
/* Find the last attempt that ran after the stand-in. A download lists it too, and so tells that its
 * files are missing. */
bool result_sources_find_unsaved(const struct job *job, struct result_source *out);

/* A job that has a stored checkpoint and has not ended lists its interim results: the archive that it
 * would deliver if it ended without saving another. */
bool result_sources_are_interim(const struct job *job);
/* Whether they are interim, and no attempt has them unpacked. Only then are they needed. */
bool result_sources_await_attempt(const struct job *job);
/* Whether the list has this worker's archive of the attempt. */
bool result_sources_include(const struct job *job, struct attempt attempt, struct id worker);
/* Whether the attempt's archive is part of the results, or can be once the job has ended. */
bool result_sources_may_include(const struct job *job, struct attempt attempt);
/* False for a step or task whose worker is known to keep no archive for the owner. */
bool result_sources_is_kept(const struct job *job, const struct result_source *source);

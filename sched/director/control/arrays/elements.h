/* Array elements that have not started, as jobs.
 *
 * An element is derived from its array's record until something distinguishes it: its start, or a
 * request that changes it. Then it gets a record. If that comes before its start, the record
 * `awaits_turn`: the array still decides when it starts, so the array's dependencies, start time,
 * stop and limits apply. A retried element awaits its turn in the same way.
 *
 * Requests read jobs through a job_view, which hides whether there is a record. */
#pragma once

#include <stdint.h>

#include "sched/director/model/job_index.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/spec/dependency.h"

struct director;

#define NO_ELEMENT UINT32_MAX

/* A job as it is or would be stored. It must not be copied. */
struct job_view {
	struct job job;
	const struct job_entry *entry; /* &stand_in for a derived element */
	struct job_entry stand_in;     /* in no list */
	struct buffer env, dependencies;
	struct row_storage row;
};

void job_view_fini(struct job_view *view);
#define AUTO_JOB_VIEW __attribute__((cleanup(job_view_fini))) struct job_view

static inline bool job_view_is_derived(const struct job_view *view)
{
	return view->entry == &view->stand_in;
}

/* Read the job of `entry`, or unless `index` is NO_ELEMENT, derive that element of it. `view` must
 * be zeroed or used. Returns false if there is no readable record. */
bool job_view_read(const struct director *d, const struct job_entry *entry, uint32_t index,
		   struct job_view *view);
/* The same for any job's id. */
bool job_view_find(const struct director *d, struct id id, struct job_view *view);
/* Whether what it shows can no longer be rolled back. */
bool job_view_is_committed(const struct director *d, const struct job_view *view);
/* Change the job to what users see: an element that awaits its turn has the state of its array.
 * The result must not be stored. */
void job_view_present(const struct director *d, struct job_view *view);

/* The element as it would be if nothing distinguished it, whether or not it has a record. */
void elements_derive(const struct director *d, const struct array_state *elements,
		     const struct job *array, uint32_t index, struct job_view *view);
/* Give the element its array's priority and timeout, except where it has its own. */
void elements_inherit_settings(struct job *element, const struct job *array);
/* The part of those that no element has on its own, and that a rerun of the array changes. */
void elements_inherit_limits(struct job *element, const struct job *array);
/* Add the entry for a derived element, which the caller must then stage. Stamps `job`. */
struct job_entry *elements_add_entry(struct director *d, struct job *job);
/* NULL unless `id` is that of an element which has not been pruned. Visits every array. */
const struct array_state *elements_find(const struct director *d, struct id id, uint32_t *index);
/* Append what the element `index` of `array` still waits for under `aftercorr`. */
void elements_list_prerequisites(const struct director *d, const struct job *array, uint32_t index,
				 struct dependency_list *out);
/* Whether the entry is an element that only its array can start. */
bool elements_awaits_array(const struct director *d, const struct job_entry *entry);
/* Whether the elements without a record will never start. */
bool elements_are_cancelled(const struct job *array);

/* A short id, or ID.INDEX for an element. */
struct job_name_text {
	char s[SHORT_ID_LEN + 12];
};

struct job_name_text job_name_text(const struct job *job);

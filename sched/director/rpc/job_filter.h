/* Decides which jobs match the filters of a listing, and counts the work that this takes. */
#pragma once

#include "core/proto/listing_page.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/api/jobs.h"

/* For reading a record. A large one costs more. */
#define JOB_FILTER_RECORD_COST 8u

struct job_filter {
	const struct director *d;
	const struct listing_query *query;
	const struct job_list_request *args;
	const struct job_entry *array; /* whose elements are listed, or NULL */
	uint32_t states;
	bool lists_ended, lists_unassigned; /* `states` has such a state */
	bool excludes_hash[JOB_NAME_HASHES];
	size_t cost; /* the work so far, in index entries examined */
};

/* Borrows all arguments. */
void job_filter_init(struct job_filter *filter, const struct director *d,
		     const struct listing_query *query, const struct job_list_request *args,
		     const struct job_entry *array);
/* Takes the first item of a list in job_list_request. `rest->data` is NULL after the last. */
bool job_filter_take_item(struct bytes *rest, struct bytes *item);

/* --- Before the record is read --- */

/* These return false if the index alone shows that the job does not match. */
bool job_filter_may_match(struct job_filter *filter, const struct job_entry *entry);
bool job_filter_may_match_state(const struct job_filter *filter, const struct job_entry *entry);
/* Applies the query's `uses_result_quota`, which the other functions ignore. */
bool job_filter_matches_results(struct job_filter *filter, const struct job_entry *entry);

/* --- With the record --- */

/* Calls job_view_present(), which the next two need, and counts the job's cost. */
void job_filter_present(struct job_filter *filter, struct job_view *view);
bool job_filter_matches_state(const struct job_filter *filter, const struct job_view *view);
bool job_filter_matches_except_state(struct job_filter *filter, const struct job_view *view);

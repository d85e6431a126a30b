/* What an array prints is needed (file_need.h) until `witan run` or `witan logs` has printed all of it,
 * `--results` has stored it, or its owner deletes it. Otherwise it has a term (output_terms.h).
 *
 * That concerns an element whose record cannot hold all that it printed. Output beside an archive stays
 * with that instead, unless a client takes the output as the elements end. Such a client releases it as
 * it goes (array_readers.h).
 *
 * Smaller output needs no file. The history keeps those elements as if the array had `keep`, but they make
 * no array wait, so that ends once the state is half full. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/job/job.h"

struct director;

/* Decide whether the output of an attempt that has ended is needed, and add that to `job`. Returns the
 * bytes that are. */
uint64_t unread_output_record_report(const struct director *d, struct job *job, struct id worker,
				     const struct attempt_report *report);
/* Stage the array's record, with the end of the need for its output. */
struct pending_batch *unread_output_stage_release(struct director *d, struct job_entry *entry,
						  struct job *array);
/* Likewise, but the history still keeps a sweep over lines or rows, whose table has not been gathered. */
struct pending_batch *unread_output_stage_read(struct director *d, struct job_entry *entry,
					       struct job *array);

/* Whether the array has needed output, and no client is taking that of its further elements. */
bool unread_output_may_grow(const struct director *d, const struct array_state *array);

/* Whether the array's record outlasts the history's limit on jobs, for small output. As many again may,
 * because several of the director's searches visit all arrays. */
bool unread_output_keeps_record(const struct director *d, const struct array_state *array);
/* If the state is half full, give up the small output of the array with the most elements. */
void unread_output_make_room(struct director *d);

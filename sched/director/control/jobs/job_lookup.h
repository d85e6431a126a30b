/* Resolves the job references that clients send: an id, a unique id prefix, nNUMBER, digits alone,
 * or any of these and .INDEX for an array element.
 *
 * Digits alone can be a number or an id prefix. Eight or more mean the id if there is one, because
 * output shortens ids to that length. Fewer are refused if they start the id of a job and are, or
 * once were, the number of another.
 *
 * A prefix that is shorter than that is also refused if it is the name of another job of the caller's.
 *
 * Elements can be many, and listings leave them out by default, so their own ids match only
 * prefixes of eight or more characters. */
#pragma once

#include <stdint.h>

#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

enum job_presence {
	JOB_IS_FOUND,
	JOB_IS_UNKNOWN,
	JOB_IS_FORGOTTEN_ELEMENT, /* it has left the history, and its array has not */
};

struct director;

/* Find the job that `text` names. On NULL the error response has been sent or deferred, and
 * the caller must not respond. */
struct job_entry *job_lookup(struct director *d, const char *text,
			     const struct reply_target *reply);

/* The same, but for an element without a record, return its array and set `unstarted` to its
 * index. Otherwise that is left unchanged. With NULL, this is job_lookup(). */
struct job_entry *job_lookup_or_array(struct director *d, const char *text, uint32_t *unstarted,
				      const struct reply_target *reply);
/* Find and read any job. On false, the caller must not respond. */
bool job_lookup_view(struct director *d, const char *text, struct job_view *view,
		     const struct reply_target *reply);
/* The same for nNUMBER and nNUMBER.INDEX only, and without a response. */
enum job_presence job_lookup_number(const struct director *d, const char *text,
				    struct job_view *view);
/* Whether the job with the number 1 has left the history. */
bool job_lookup_first_job_is_gone(const struct director *d);

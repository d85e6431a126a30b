/* Resolves the job references that clients send: an id, a unique id prefix, nNUMBER, or ID.INDEX
 * for an array element. */
#pragma once

#include <stdint.h>

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* Find the job that `prefix` names. On NULL the error response has been sent or deferred, and
 * the caller must not respond. */
struct job_entry *job_lookup(struct director *d, const char *prefix,
			     const struct reply_target *reply);

#define NO_ELEMENT UINT32_MAX

/* The same, but for an element that has not started, return its array and set `unstarted` to its
 * index. Otherwise that is left unchanged. With NULL, this is job_lookup(). */
struct job_entry *job_lookup_or_array(struct director *d, const char *prefix, uint32_t *unstarted,
				      const struct reply_target *reply);

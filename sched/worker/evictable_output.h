/* The output that has left the spool's table and may be evicted, by owner. */
#pragma once

#include "sched/worker/output_holds.h"
#include "sched/worker/retained_output.h"

#define OUTPUT_OWNER_UNKNOWN 0u

enum output_class {
	OUTPUT_PLAIN,     /* a success without result files, whose record has all of its output */
	OUTPUT_LARGE,     /* likewise, but only the worker has all of it */
	OUTPUT_PREFERRED, /* any other */
	OUTPUT_CLASS_COUNT,
};

struct owner_output {
	uint32_t owner;
	struct retained_outputs queues[OUTPUT_CLASS_COUNT];
	uint64_t weight; /* set by evictable_outputs_weigh(); the caller may adjust it */
};

/* Starts as zero. */
struct evictable_outputs {
	struct owner_output *owners; /* sorted by owner */
	uint32_t owner_count, owner_capacity;
	uint32_t count, large_count; /* the first leaves out OUTPUT_LARGE */
	uint64_t bytes;
	struct output_holds holds;
	/* The output that `holds` cover. It has no place in the members above, and is not evicted. */
	struct retained_outputs held;
	struct retained_outputs needed; /* the same for that which `is_needed` */
};

/* The limit that an eviction serves. */
enum output_measure { OUTPUT_BY_COUNT, OUTPUT_BY_LARGE_COUNT, OUTPUT_BY_BYTES };

void evictable_outputs_fini(struct evictable_outputs *outputs);
/* Find or add the owner. Adding one invalidates pointers to the others. */
struct owner_output *evictable_outputs_of(struct evictable_outputs *outputs, uint32_t owner);
void evictable_outputs_add(struct evictable_outputs *outputs, enum output_class output_class,
			   const struct retained_output *output);
/* Remove an output that one of the functions below has returned. */
struct retained_output evictable_outputs_take(struct evictable_outputs *outputs,
					      const struct retained_output *output);
/* Call when a hold may have come to cover more of the job's output here. */
void evictable_outputs_hold(struct evictable_outputs *outputs, struct id job);
/* Call when holds have ended or moved on. */
void evictable_outputs_release(struct evictable_outputs *outputs);
/* For iteration over all owners' queues. NULL after the last. */
const struct retained_outputs *evictable_outputs_queue(const struct evictable_outputs *outputs,
						       uint32_t index);
const struct retained_output *evictable_outputs_find(const struct evictable_outputs *outputs,
						     struct attempt attempt);
/* NULL if there is none. */
const struct retained_output *evictable_outputs_oldest(const struct evictable_outputs *outputs);

/* Set each owner's weight to what they have here, and forget those who have nothing. */
void evictable_outputs_weigh(struct evictable_outputs *outputs, enum output_measure measure);
/* NULL if no owner has any weight. */
struct owner_output *evictable_outputs_heaviest(const struct evictable_outputs *outputs);
/* The output that this owner loses first, or NULL if they have none here. Output without a known
 * owner may be theirs, so it goes instead if it is older. */
const struct retained_output *evictable_outputs_next(const struct evictable_outputs *outputs,
						     const struct owner_output *owner,
						     enum output_measure measure);

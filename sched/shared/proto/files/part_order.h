/* The order in which a worker fetches the parts of a root, and passes them to an early start
 * (sched/worker/README.md): those with the manifest, without which nothing can be unpacked, and then
 * the others as they are listed. */
#pragma once

#include "sched/shared/proto/files/blob_parts.h"

/* A root's trailer is the manifest's extents, each of which starts with a prefix of a part's hash. */
#define TRAILER_RECORD_SIZE 24u
#define TRAILER_KEY_SIZE    8u

/* Writes the index of each part once, whatever the trailer holds. */
void part_order(const struct blob_parts *parts, uint16_t *out);

struct part_progress {
	uint32_t count; /* 0 unless parts that are being fetched are all that an attempt lacks */
	uint32_t ready; /* the first ones in that order, which are here and checked */
};

#define EARLY_PREFIX "early:"

/* Finds the elements of an array that have started, which need not be its first ones. */
#pragma once

#include <stdint.h>

#include "cli/client/local.h"

struct started_elements {
	uint32_t *indexes; /* ascending; the caller frees it */
	uint32_t count, capacity;
};

/* Those in the job history whose index is at least `first`. Returns the exit code, with the client's
 * `error` set on failure. */
MUST_USE int started_elements_fetch(struct client *c, struct id array, uint32_t first,
				    struct started_elements *out);

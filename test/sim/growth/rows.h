/* The things that grow, each with a workload and a limit on its effect on the cost of a job. */
#pragma once

#include "test/sim/schedule/workload.h"

#define GROWTH_FACTOR 10u
/* A workload sets up its state before this time. The measured jobs start after it. */
#define COUNT_FROM_US (10 * SECOND_US)

struct growth_row {
	const char *name;
	struct workload (*build)(uint32_t size);
	double ratio_max; /* of the cost at `large_size` to that at `size` */
	uint32_t size;
	uint32_t large_size; /* 0 for GROWTH_FACTOR times `size` */
	/* Its jobs reserve a core, so that even a lone one needs a plan; see trivial_plan.h. */
	bool is_sized;
	/* If not 0, the row is known to exceed ratio_max, and must not get worse than this. */
	double known_ratio_max;
};

struct workload growth_row_build(const struct growth_row *row, uint32_t size);

/* Ends with a row that has no name. */
extern const struct growth_row growth_rows[];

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
	bool is_sized;       /* its jobs reserve a core, and so are packed */
};

struct workload growth_row_build(const struct growth_row *row, uint32_t size);

/* Ends with a row that has no name. */
extern const struct growth_row growth_rows[];

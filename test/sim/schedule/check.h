/* The checks of the queue's properties. test/sim/README.md states them. */
#pragma once

#include "core/base/rng.h"
#include "test/sim/schedule/workload.h"

struct check {
	const char *name; /* PROPERTY.PART */
	uint32_t seeds;   /* by default */
	struct workload (*draw)(struct rng *rng);
	/* Exits with 1 if the property does not hold. Returns whether the workload met the
	 * precondition, and so could have shown a fault. It accepts any part of a drawn workload. */
	bool (*run)(struct workload *workload);
};

/* Each ends with a check without a name. */
extern const struct check priority_checks[], starvation_checks[], independence_checks[],
	preemption_checks[], form_checks[], forecast_checks[], uniform_checks[], exception_checks[],
	window_checks[], untimed_checks[], trivial_checks[];

struct check_options {
	const char *name; /* of a check or a property, or `all` */
	uint32_t first_seed;
	uint32_t seeds; /* 0 for each check's default */
	bool shrink;    /* reduce the workload of a seed that fails, and print it */
};

/* Exits if a check fails, or if its precondition hardly ever holds. */
void check_run(const struct check_options *options);

/* Groups the failed elements of an array by cause, in bounded space. No I/O. */
#pragma once

#include "cli/job/follow/error_line.h"
#include "sched/shared/job/failure_text.h"

#define FAILURE_GROUPS_MAX   8u
#define FAILURE_EXAMPLES_MAX 5u

struct element_failure {
	uint32_t index;
	struct failure_text cause;
	struct error_line error;
};

struct failure_group {
	uint32_t count;
	char indexes[64]; /* such as 3,7-9; a long list ends with an ellipsis */
	/* The first element with each error line, and then the first of the others; by index. */
	const struct element_failure *examples[FAILURE_EXAMPLES_MAX];
	uint32_t example_count;
};

struct failure_groups {
	struct failure_group groups[FAILURE_GROUPS_MAX]; /* the largest ones, largest first */
	uint32_t count;
	uint32_t others; /* elements with other causes */
};

/* Reorders `failures`, from which `out` borrows. */
void failure_groups_build(struct element_failure *failures, uint32_t count,
			  struct failure_groups *out);

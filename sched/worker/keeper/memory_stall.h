/* Detects that the jobs have left so little memory that the worker stalls.
 *
 * While the kernel can evict programs' code and read it again, it kills nothing, and every process
 * waits for its pages. That can go on for minutes. A stall needs three measurements: next to nothing is
 * free, major faults go on, and it was the jobs that took the rest after the shortage had begun. */
#pragma once

#include <stdint.h>

struct memory_stall_sample {
	uint64_t free, margin;
	uint64_t held;         /* by all jobs */
	uint64_t major_faults; /* a counter, for the machine or cgroup that is short */
};

/* All zero at the start of a shortage. */
struct memory_stall {
	bool has_first;
	struct memory_stall_sample first;  /* or the first since another program's growth */
	uint64_t window_us, window_faults; /* where the count of faults began, or 0 */
	uint32_t window_count;             /* consecutive ones with faults */
	bool is_stalled;
};

void memory_stall_observe(struct memory_stall *stall, struct memory_stall_sample sample,
			  uint64_t now_us);

/* Measures the running jobs' memory (job_memory.h), and keeps their peaks.
 *
 * The kernel's own peaks are not enough: ru_maxrss is that of the largest single process, and it and
 * memory.peak include file pages. A thread does the work. It samples young jobs often and old ones
 * rarely, and limits its CPU time, including that of its scans. The keeper asks for a further sample when
 * it has something to decide. */
#pragma once

#include <stdint.h>

#include "sched/worker/keeper/os/job_memory.h"
#include "sched/worker/os/process_tree.h"

struct usage_sampler;
struct usage_probe;

struct usage_sampler *usage_sampler_open(void);
/* All probes must have been removed. */
void usage_sampler_close(struct usage_sampler *sampler);

/* Start sampling a job. Copies the arguments. */
struct usage_probe *usage_sampler_add(struct usage_sampler *sampler,
				      const struct process_tree *tree,
				      const struct memory_source *source);
/* Sample all jobs now, or for WALK_NEAR_LIMIT those with a limit. Returns false if the thread is still
 * busy after `timeout_us`, of which its present work has used a part; the samples then arrive later. */
bool usage_sampler_refresh(struct usage_sampler *sampler, enum memory_walk walk,
			   uint64_t timeout_us);
/* The latest sample in bytes, or 0. */
uint64_t usage_sampler_memory(struct usage_sampler *sampler, const struct usage_probe *probe);
/* As in struct memory_sample. */
uint64_t usage_sampler_most_file_pages(struct usage_sampler *sampler,
				       const struct usage_probe *probe);
/* Release the probe, and return its highest sample in bytes, or 0. */
uint64_t usage_sampler_remove(struct usage_sampler *sampler, struct usage_probe *probe);
/* The leader of the tree in which the latest sample saw this orphan, or 0. An orphan that has
 * exited has no environment to match it by. */
int32_t usage_sampler_find_leader(struct usage_sampler *sampler, int32_t orphan);

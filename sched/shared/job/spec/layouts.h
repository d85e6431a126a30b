/* A job that leaves its number of nodes to the director.
 *
 * It has some processes to spread evenly. Each node reserves enough for the one with the most, which
 * is its share. The job takes the fewest nodes with which it starts earliest, and chooses again for
 * each attempt. The assignment writes the choice into the spec, so that a running or ended job looks
 * like one that had asked for just that. */
#pragma once

#include "core/base/pack.h"

struct job;
struct job_spec;

struct job_layouts {
	uint32_t processes; /* 0 if the layout is fixed */
	uint16_t min_nodes, max_nodes;
	bool scales_memory; /* like the CPU and the named resources; or else it is for each node */
};

void job_layouts_encode(struct pack *p, const struct job_layouts *layouts);
struct job_layouts job_layouts_decode(struct unpack *u);
int job_layouts_compare(const struct job_layouts *a, const struct job_layouts *b);
/* For a new job. Returns NULL or an error message. */
const char *job_layouts_validate(const struct job_spec *spec);

/* The next number of nodes that makes the share smaller, or 0 if the range has none. */
uint32_t job_layouts_next(const struct job_layouts *layouts, uint32_t nodes);
/* Convert what each of `from` nodes reserves into what each of `to` nodes does. 0 nodes mean 1. */
uint64_t job_layouts_scale(const struct job_layouts *layouts, uint64_t amount, uint32_t from,
			   uint32_t to);
/* Before an assignment, set the spec's nodes and amounts, unless they are fixed. Its command may then
 * borrow from `storage`. */
void job_layouts_apply(struct job *job, uint32_t nodes, struct buffer *storage);

/* Reads the output of an array's elements, in batches that share their round trips. Functions return
 * what follow_job() does. */
#pragma once

#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/follow.h"
#include "cli/job/follow/ordered_output.h"

#define NO_POSITION UINT32_MAX

struct array_output {
	struct element_rounds *rounds;
	const struct follow_options *options; /* for the array */
	/* If it is NULL, the output is printed at once, and each line starts with its element's index. */
	struct ordered_output *ordered;
	uint32_t followed_position; /* batches leave this element to array_output_follow() */

	uint32_t incomplete_count;      /* of elements */
	uint32_t unreachable_count;     /* of other elements, whose worker may return */
	bool is_lost, has_gone, is_cut; /* as in struct follow_result */
	bool is_closed;
	uint32_t succeeded_count; /* of elements, when they were read; only without `ordered` */
	/* By position: one more than the attempt whose output was taken, if that did not succeed; or 0. */
	uint32_t *failed_attempts;
	uint32_t failed_capacity;
	struct buffer silent_workers; /* each is waited for once, unless the array is followed */
	uint32_t refused_end;         /* there was room for every element from this position on */
};

struct array_output array_output_of(struct element_rounds *rounds,
				    const struct follow_options *options,
				    struct ordered_output *ordered);
void array_output_fini(struct array_output *a);

/* Finds which of these elements have ended or left the history, and marks them in the rounds. With
 * `ordered`, it also takes their output, if there is room. */
MUST_USE int array_output_take_ended(struct array_output *a, const uint32_t *positions,
				     uint32_t count);
/* For the unsuccessful elements in `ordered` whose turn has come, or for all once the array has ended:
 * drops the output of those that have been retried since, so that it is read again. */
MUST_USE int array_output_check_retries(struct array_output *a);
/* Once everything in `ordered` has been printed: prints the new output of the elements that were retried
 * after their turn. */
MUST_USE int array_output_print_retried(struct array_output *a);
/* Follows one element with this client. Returns EXIT_ERROR if the director does not show it. */
MUST_USE int array_output_follow(struct array_output *a, struct client *c,
				 struct follow_options *options, uint32_t position);
/* Takes, in index order, the `selected` elements that have not been taken. If the options follow, it
 * waits for each. It stops after `count_max` indexes, and then sets `next_index`. */
MUST_USE int array_output_take_in_order(struct array_output *a, const struct job_array *selected,
					uint32_t count_max, uint32_t *next_index);

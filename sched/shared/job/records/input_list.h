/* Derives the list of a job's input archives (sched/shared/proto/files/job_inputs.h) from the replicated state.
 * The director hashes it, and any scheduler can serve it, so it is never stored. */
#pragma once

#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"
#include "sched/shared/proto/files/job_inputs.h"

/* A position in the list. All zeros is its start. */
struct input_cursor {
	uint32_t input;
	uint32_t index; /* in an array; its first if this is lower */
};

/* The archives of one job or element. */
struct input_group {
	struct id input; /* the job or array that the dependent names */
	uint32_t index;  /* as in the entries */
	uint32_t count;
	struct input_entry entries[STEPS_MAX];
	/* The worst of their states, and that copy's worker. Without records, COPY_LOST. */
	enum copy_state state;
	struct id worker;
	uint32_t skipped_count; /* of steps, whose files may be missing */
	char first_skipped[STEP_LABEL_MAX];
};

struct input_list {
	const struct kv *map;
	struct bytes rest; /* of the text, after the current input */
	struct input_cursor cursor;
	struct id input;        /* id_none between inputs */
	struct job_array range; /* of the current input; borrows from the map */
};

/* The list is valid until the map changes. */
struct input_list input_list_open(const struct kv *map, struct bytes text,
				  struct input_cursor from);
/* Returns false at the end. */
bool input_list_next(struct input_list *list, struct input_group *out);
/* Whether `entry` is for one of the inputs in `text`, or for an element of one. */
bool input_list_covers(struct bytes text, const struct input_entry *entry);

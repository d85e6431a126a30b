/* The attempts with a promised archive that have left the spool's table.
 *
 * Up to SPOOL_EXEMPT_MAX of them are exempt from the quota (unfetched.h), and only wait to expire. Those
 * have a queue of their own with running totals, so that an ordinary job's work need not visit them. They are
 * still walked for a later attempt, which may supersede one, and while an owner's quota is full. */
#pragma once

#include "sched/worker/retained_output.h"

/* Starts as zero. */
struct promised_outputs {
	struct retained_outputs dormant; /* exempt, RESULT_PROMISED, and of a known owner */
	struct retained_outputs active;  /* all others, and any that became dormant in place */
	uint64_t dormant_room;           /* the sum of their promised_room_needed() */
};

/* The disk space that an exempt archive counts as. */
uint64_t promised_room_needed(uint64_t disk_bytes);

void promised_outputs_fini(struct promised_outputs *outputs);
/* These three are as in retained_output.h. */
void promised_outputs_add(struct promised_outputs *outputs, const struct retained_output *output);
void promised_outputs_append(struct promised_outputs *outputs,
			     const struct retained_output *output);
void promised_outputs_sort(struct promised_outputs *outputs);
const struct retained_output *promised_outputs_find(const struct promised_outputs *outputs,
						    struct attempt attempt);
/* Returns false if it has no such attempt. */
bool promised_outputs_take(struct promised_outputs *outputs, struct attempt attempt,
			   struct retained_output *out);
/* Move the active ones that have become dormant. */
void promised_outputs_move_dormant(struct promised_outputs *outputs);

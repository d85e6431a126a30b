/* Makes an array wait for a client that takes its elements' output as they end, and has fallen behind.
 *
 * Output is needed (unread_output.h) until the client has taken it. To bound it, no further element
 * starts while the output that the client has yet to take is a quarter of what a worker keeps. The client
 * repeats its position in every round, also to a new director, and that adds no commit.
 *
 * A silent client may have gone, so needed output is then left to its quotas (result_quota.h). The array
 * waits only for output that nothing else keeps, such as that of failed elements in their records. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/array_index.h"

extern const struct director_module array_readers_module;

/* The client has taken the output of so many ended elements. It is forgotten after an hour. While it
 * says that it has missed some, as of a worker that is down, no more output becomes cache. */
void array_readers_note_position(struct director *d, struct array_state *array,
				 uint32_t taken_count, bool has_missed);
/* The client has left. */
void array_readers_remove(struct director *d, struct array_state *array);

/* Makes an array wait for a client that takes its elements' output as they end, and has fallen behind.
 *
 * What elements print meanwhile is cache, which workers evict for room.
 * So no further element starts while the output that
 * the client has yet to take is a quarter of what a worker keeps. None of this is stored: the client
 * repeats its position in every round, also to a new director. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/array_index.h"

extern const struct director_module array_readers_module;

/* The client has taken the output of so many ended elements. It may then be silent for an hour. */
void array_readers_note_position(struct director *d, struct array_state *array,
				 uint32_t taken_count);
bool array_readers_include(const struct director *d, const struct array_state *array);
/* The client has left. */
void array_readers_remove(struct director *d, struct array_state *array);

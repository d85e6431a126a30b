/* Declared state machines. A table has the set of allowed next states for each state:
 *
 *     static const unsigned allowed_next[] = {
 *             [COPY_WANTED] = STATE(COPY_FETCHING),
 *             [COPY_FETCHING] = STATE(COPY_SYNCED) | STATE(COPY_WANTED),
 *             [COPY_SYNCED] = 0,
 *     };
 *
 *     must_allow_move(allowed_next, copy->state, next);
 *     copy->state = next; */
#pragma once

#include <stddef.h>

#define STATE(state) (1u << (state))

/* `table` must be an array, not a pointer. A state that it lacks has no next state. */
#define allows_move(table, from, to)                                                               \
	state_table_allows(table, sizeof(table) / sizeof((table)[0]), from, to)

/* Like must(), but a failure names the table and both states. */
#define must_allow_move(table, from, to)                                                           \
	(allows_move(table, from, to) ? (void)0                                                    \
				      : state_move_failed(#table, from, to, __FILE__, __LINE__))

static inline bool state_table_allows(const unsigned *table, size_t count, unsigned from,
				      unsigned to)
{
	return from < count && (table[from] & STATE(to)) != 0;
}

[[noreturn]] void state_move_failed(const char *table, unsigned from, unsigned to, const char *file,
				    int line);

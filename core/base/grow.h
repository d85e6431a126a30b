/* Growth of heap arrays, and search, insertion and removal in ordered arrays. */
#pragma once

#include <stddef.h>
#include <string.h>

/* Make `items` hold at least `needed` elements. `capacity` starts at `initial` and doubles. New
 * elements are not initialized, and pointers into the array become invalid. The caller bounds
 * `needed`; running out of memory aborts. Arguments are evaluated more than once.
 *
 *     GROW(queue->items, queue->capacity, queue->count + 1, 16);
 *     queue->items[queue->count++] = item; */
#define GROW(items, capacity, needed, initial)                                                     \
	do {                                                                                       \
		if ((needed) > (capacity)) {                                                       \
			(capacity) = (typeof(capacity))grow_capacity(capacity, needed, initial,    \
								     (typeof(capacity))-1);        \
			(items) = grow_resize(items, capacity, sizeof(*(items)));                  \
		}                                                                                  \
	} while (0)

/* Binary search. Set the variable `index` to the first position in [begin, end) at which the
 * expression `is_before` is false, or to `end`.
 *
 *     LOWER_BOUND(i, 0, count, items[i] < wanted); */
#define LOWER_BOUND(index, begin, end, is_before)                                                  \
	do {                                                                                       \
		typeof(index) low_ = (begin), high_ = (end);                                       \
		while (low_ < high_) {                                                             \
			(index) = low_ + (high_ - low_) / 2;                                       \
			if (is_before)                                                             \
				low_ = (index) + 1;                                                \
			else                                                                       \
				high_ = (index);                                                   \
		}                                                                                  \
		(index) = low_;                                                                    \
	} while (0)

/* Insert `item` at `index`, and increment `count`. The array must have room. Arguments are
 * evaluated more than once. */
#define INSERT_AT(items, count, index, item)                                                       \
	do {                                                                                       \
		memmove(&(items)[(index) + 1], &(items)[index],                                    \
			((count) - (index)) * sizeof(typeof(*(items))));                           \
		(items)[index] = (item);                                                           \
		(count)++;                                                                         \
	} while (0)

/* Remove the element at `index`, and decrement `count`. `index` must not depend on `count`. */
#define REMOVE_AT(items, count, index)                                                             \
	do {                                                                                       \
		(count)--;                                                                         \
		memmove(&(items)[index], &(items)[(index) + 1],                                    \
			((count) - (index)) * sizeof(typeof(*(items))));                           \
	} while (0)

/* Double `capacity`, or `initial` if that is 0, until it reaches `needed`. The result is at most
 * `max`. */
size_t grow_capacity(size_t capacity, size_t needed, size_t initial, size_t max);

/* Resize an array to exactly `count` elements, at least one. Never returns NULL. */
void *grow_resize(void *items, size_t count, size_t item_size);

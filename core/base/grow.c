/* Growth of heap arrays. */
#include "core/base/grow.h"

#include <stdlib.h>

#include "core/base/must.h"

size_t grow_capacity(size_t capacity, size_t needed, size_t initial, size_t max)
{
	must(initial > 0 && initial <= max);
	must(needed <= max);
	if (capacity == 0)
		capacity = initial;
	while (capacity < needed)
		capacity = capacity > max / 2 ? max : 2 * capacity;
	return capacity;
}

void *grow_resize(void *items, size_t count, size_t item_size)
{
	must(count > 0);
	void *resized = reallocarray(items, count, item_size);

	must(resized != NULL);
	return resized;
}

/* Finds an array's reader. */
#include "sched/director/control/arrays/reader_table.h"

#include "sched/director/control/context.h"

struct array_reader *reader_table_find(const struct director *d, struct id array)
{
	for (uint32_t i = 0; i < d->array_readers->count; i++)
		if (id_equal(d->array_readers->readers[i].array, array))
			return &d->array_readers->readers[i];
	return NULL;
}

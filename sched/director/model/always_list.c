/* The array of always_list.h. */
#include "sched/director/model/always_list.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void always_list_fini(struct always_list *list)
{
	free(list->entries);
	*list = (struct always_list){0};
}

void always_list_add(struct always_list *list, struct job_entry *entry)
{
	GROW(list->entries, list->capacity, list->count + 1, 8);
	list->entries[list->count++] = entry;
}

void always_list_remove(struct always_list *list, const struct job_entry *entry)
{
	uint32_t i = 0;

	while (i < list->count && list->entries[i] != entry)
		i++;
	must(i < list->count);
	list->entries[i] = list->entries[--list->count];
}

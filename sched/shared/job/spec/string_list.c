/* Lists of owned strings. */
#include "sched/shared/job/spec/string_list.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/job/spec/spec.h"

enum err string_list_add(struct string_list *list, struct bytes text, size_t max_size)
{
	if (list->count == ARGV_MAX)
		return ERR_FULL;
	if (list->size + text.len > max_size)
		return ERR_TOO_BIG;
	GROW(list->items, list->capacity, list->count + 1, 8);
	list->items[list->count++] = must_strndup((const char *)text.data, text.len);
	list->size += text.len;
	return OK;
}

void string_list_remove(struct string_list *list, uint32_t index)
{
	must(index < list->count);
	list->size -= strlen(list->items[index]);
	free(list->items[index]);
	list->items[index] = list->items[--list->count];
}

enum err string_list_encode(const struct string_list *list, struct buffer *out)
{
	if (list->count == 0)
		return OK;
	return string_array_encode((const char *const *)list->items, list->count, out);
}

void string_list_fini(struct string_list *list)
{
	for (uint32_t i = 0; i < list->count; i++)
		free(list->items[i]);
	free(list->items);
	*list = (struct string_list){0};
}

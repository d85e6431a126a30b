/* A list of strings that is being built, such as a job's variables or a step's constraints. */
#pragma once

#include "core/base/bytes.h"

/* Starts zeroed, and owns its items. */
struct string_list {
	char **items;
	uint32_t count, capacity;
	size_t size; /* the sum of the items' lengths */
};

/* Append a copy. Fails with ERR_FULL at ARGV_MAX items, and with ERR_TOO_BIG if the items would
 * exceed `max_size` bytes together. */
MUST_USE enum err string_list_add(struct string_list *list, struct bytes text, size_t max_size);
/* The last item takes its place. */
void string_list_remove(struct string_list *list, uint32_t index);
/* Append an array of strings; nothing if the list is empty. */
MUST_USE enum err string_list_encode(const struct string_list *list, struct buffer *out);
void string_list_fini(struct string_list *list);

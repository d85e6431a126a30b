/* A list of names that fits in one message. */
#include "cli/store_copy/holder_list.h"

#include <stdio.h>
#include <string.h>

void holder_list_add(struct holder_list *list, struct bytes name)
{
	const size_t len = strlen(list->names);
	char text[sizeof(list->last)];

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(name));
	if (list->count > 0 && strcmp(text, list->last) == 0)
		return;
	memcpy(list->last, text, strlen(text) + 1);
	list->count++;
	if (len + strlen(", ") + strlen(text) >= sizeof(list->names))
		return;
	snprintf(list->names + len, sizeof(list->names) - len, "%s%s", len > 0 ? ", " : "", text);
	list->named_count++;
}

struct holder_list_text holder_list_text(const struct holder_list *list)
{
	struct holder_list_text text;

	if (list->named_count == list->count)
		snprintf(text.s, sizeof(text.s), "%s", list->names);
	else
		snprintf(text.s, sizeof(text.s), "%s and %u more", list->names,
			 list->count - list->named_count);
	return text;
}

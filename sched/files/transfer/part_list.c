/* A cache of lists of parts, which drops the least recently used. */
#include "sched/files/transfer/part_list.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"

struct part_list *part_list_find(const struct transfer *t, const struct blob_id *root)
{
	for (uint32_t i = 0; i < t->list_count; i++) {
		if (blob_id_equal(&t->lists[i].root, root)) {
			t->lists[i].used_us = t->now_us;
			return &t->lists[i];
		}
	}
	return NULL;
}

static void release(struct part_list *list)
{
	buffer_fini(&list->content);
	free(list->order);
}

static struct part_list *make_room(struct transfer *t)
{
	if (t->list_count < PART_LISTS_MAX) {
		GROW(t->lists, t->list_capacity, t->list_count + 1, 4);
		return &t->lists[t->list_count++];
	}
	struct part_list *oldest = t->lists;

	for (uint32_t i = 1; i < t->list_count; i++)
		if (t->lists[i].used_us < oldest->used_us)
			oldest = &t->lists[i];
	release(oldest);
	return oldest;
}

void part_list_load(struct transfer *t, const struct blob_id *root, struct bytes content)
{
	struct blob_parts parts;

	if (part_list_find(t, root))
		return;
	struct part_list *list = make_room(t);

	*list = (struct part_list){.root = *root, .used_us = t->now_us};
	buffer_init(&list->content, content.len);
	if (blob_parts_decode(content, &parts) != OK || parts.size != root->parts_size)
		return;
	list->order = must_calloc(parts.count + 1, sizeof(*list->order));
	part_order(&parts, list->order);
	content.len -= parts.trailer.len;
	const bool copied = buffer_append(&list->content, content) == OK &&
			    blob_parts_decode(buffer_bytes(&list->content), &list->parts) == OK;

	must(copied);
}

struct blob_id part_list_member(const struct part_list *list, uint32_t index)
{
	return index < list->parts.count ? blob_parts_at(&list->parts, index, list->root.uid)
					 : list->root;
}

void part_lists_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < t->list_count; i++)
		release(&t->lists[i]);
	free(t->lists);
}

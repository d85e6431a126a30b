/* Maintenance windows as a small sorted array. */
#include "sched/director/model/window_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "core/base/pack.h"

static_assert(WINDOWS_MAX <= 64, "a mask has a bit for each window");

static int compare_names(const void *left, const void *right)
{
	const struct bytes *a = left, *b = right;

	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return memcmp(a->data, b->data, a->len);
}

static void window_free(struct window *window)
{
	buffer_fini(&window->encoded);
	free(window->names);
	free(window);
}

/* NULL if the record is malformed. */
static struct window *window_new(const char *name, struct bytes value)
{
	struct window *window = must_calloc(1, sizeof(*window));
	struct unpack u;

	buffer_init(&window->encoded, value.len);
	must_ok(buffer_append(&window->encoded, value));
	if (window_record_decode(buffer_bytes(&window->encoded), &window->record) != OK) {
		window_free(window);
		return NULL;
	}
	snprintf(window->name, sizeof(window->name), "%s", name);
	window->start_ms = (int64_t)(window->record.start_us / 1000);
	window->end_ms = (int64_t)(window->record.end_us / 1000);
	window->name_count = unpack_init_array(&u, window->record.workers);
	window->names = must_calloc(window->name_count + 1, sizeof(*window->names));
	for (uint32_t i = 0; i < window->name_count; i++)
		window->names[i] = unpack_text(&u, NAME_MAX_LEN);
	qsort(window->names, window->name_count, sizeof(*window->names), compare_names);
	return window;
}

static int compare_windows(const void *left, const void *right)
{
	const struct window *a = *(struct window *const *)left, *b = *(struct window *const *)right;

	if (a->start_ms != b->start_ms)
		return a->start_ms < b->start_ms ? -1 : 1;
	return strcmp(a->name, b->name);
}

static void drop_masks(struct window_table *table)
{
	free(table->masks);
	table->masks = NULL;
}

void window_table_clear(struct window_table *table)
{
	while (table->count > 0)
		window_free(table->items[--table->count]);
	drop_masks(table);
}

void window_table_set(struct window_table *table, const char *name, struct bytes value)
{
	for (uint32_t i = 0; i < table->count; i++) {
		if (strcmp(table->items[i]->name, name) != 0)
			continue;
		window_free(table->items[i]);
		table->items[i] = table->items[--table->count];
		break;
	}
	struct window *window =
		value.len > 0 && table->count < WINDOWS_MAX ? window_new(name, value) : NULL;

	if (window)
		table->items[table->count++] = window;
	qsort((void *)table->items, table->count, sizeof(struct window *), compare_windows);
	drop_masks(table);
}

const struct window *window_table_find(const struct window_table *table, const char *name)
{
	for (uint32_t i = 0; i < table->count; i++)
		if (strcmp(table->items[i]->name, name) == 0)
			return table->items[i]->end_ms > table->now_ms ? table->items[i] : NULL;
	return NULL;
}

int64_t window_table_next_change_ms(const struct window_table *table, int64_t after_ms)
{
	int64_t next_ms = INT64_MAX;

	for (uint32_t i = 0; i < table->count; i++) {
		const struct window *window = table->items[i];

		if (window->start_ms > after_ms)
			next_ms = MIN(next_ms, window->start_ms);
		else if (window->end_ms > after_ms)
			next_ms = MIN(next_ms, window->end_ms);
	}
	return next_ms;
}

const uint64_t *window_table_masks(struct window_table *table, const struct worker_table *workers)
{
	if (table->masks && table->masks_version == workers->version)
		return table->masks;
	drop_masks(table);
	table->masks = must_calloc(workers->count + 1, sizeof(*table->masks));
	table->masks_version = workers->version;
	for (uint32_t i = 0; i < workers->count; i++)
		for (uint32_t k = 0; k < table->count; k++)
			if (window_may_have(table->items[k], workers->entries[i]))
				table->masks[i] |= UINT64_C(1) << k;
	return table->masks;
}

bool window_lists(const struct window *window, struct bytes name)
{
	return bsearch(&name, window->names, window->name_count, sizeof(*window->names),
		       compare_names) != NULL;
}

bool window_has(const struct window *window, const struct worker_entry *worker)
{
	return window->name_count == 0 || window_lists(window, bytes_str(worker->name));
}

bool window_table_covers(const struct window_table *table, const struct worker_entry *worker)
{
	for (uint32_t i = 0; i < table->count; i++)
		if (window_is_active(table->items[i], table->now_ms) &&
		    window_has(table->items[i], worker))
			return true;
	return false;
}

bool window_may_have(const struct window *window, const struct worker_entry *worker)
{
	return worker->name[0] == '\0' || window_has(window, worker);
}

/* The maintenance windows in memory, and the workers that each is for. */
#pragma once

#include "sched/director/model/worker_table.h"
#include "sched/shared/api/windows.h"

struct run_estimates;

struct window {
	char name[NAME_MAX_LEN + 1];
	int64_t start_ms, end_ms; /* wall clock */
	struct buffer encoded;
	struct window_record record; /* borrows from `encoded`, as do the names */
	struct bytes *names;         /* of its workers, sorted */
	uint32_t name_count;         /* 0 for all workers */
};

/* Zeroed, it is empty. It has a window that has ended until the director deletes the record. */
struct window_table {
	struct window *items[WINDOWS_MAX]; /* ordered by start, then by name */
	uint32_t count;
	/* Cached by window_table_masks(); valid for `masks_version` of the workers. */
	uint64_t *masks;
	uint64_t masks_version;
	/* For explanations, which have only the worker table. */
	int64_t now_ms;
	const struct run_estimates *estimates;
};

/* Remove all windows. */
void window_table_clear(struct window_table *table);
/* Apply the window's record, or its deletion if `value` is empty. Ignores a malformed record. */
void window_table_set(struct window_table *table, const char *name, struct bytes value);
/* NULL if there is none, or it has ended. */
const struct window *window_table_find(const struct window_table *table, const char *name);
/* The first start or end after `after_ms`, or INT64_MAX. */
int64_t window_table_next_change_ms(const struct window_table *table, int64_t after_ms);
/* For each worker, a bit for each window that window_may_have(). Valid until either table changes. */
const uint64_t *window_table_masks(struct window_table *table, const struct worker_table *workers);

static inline bool window_is_active(const struct window *window, int64_t now_ms)
{
	return window->start_ms <= now_ms && now_ms < window->end_ms;
}

bool window_lists(const struct window *window, struct bytes name);
bool window_has(const struct window *window, const struct worker_entry *worker);
/* Whether an active window has the worker. */
bool window_table_covers(const struct window_table *table, const struct worker_entry *worker);
/* Also true for a worker whose name gossip has yet to tell. */
bool window_may_have(const struct window *window, const struct worker_entry *worker);

/* Step functions as arrays of rows. */
#include "sched/director/placement/profile.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"

static size_t row_size(const struct profile *profile)
{
	return (1 + (size_t)profile->dims) * sizeof(int64_t);
}

static int64_t *row_at(const struct profile *profile, uint32_t i)
{
	return &profile->cells[(size_t)i * (1 + profile->dims)];
}

static void grow_cells(struct profile *profile, uint32_t needed)
{
	const bool is_inline = profile->cells == profile->inline_cells;

	if (is_inline)
		profile->cells = NULL;
	GROW(profile->cells, profile->cell_capacity, needed, PROFILE_INLINE_CELLS);
	if (is_inline)
		memcpy(profile->cells, profile->inline_cells,
		       profile->row_count * row_size(profile));
}

/* Returns the new last row, which is not initialized. */
static int64_t *append_row(struct profile *profile)
{
	const uint32_t needed = (profile->row_count + 1) * (1 + profile->dims);

	if (needed > profile->cell_capacity)
		grow_cells(profile, needed);
	return row_at(profile, profile->row_count++);
}

static void append_amounts(struct profile *profile, int64_t time_ms, const int64_t *amounts)
{
	int64_t *row = append_row(profile);

	row[0] = time_ms;
	memcpy(row + 1, amounts, profile->dims * sizeof(*amounts));
}

void profile_init(struct profile *profile, int64_t now_ms, uint32_t dims, const int64_t *capacity)
{
	profile->cells = profile->inline_cells;
	profile->cell_capacity = PROFILE_INLINE_CELLS;
	profile->dims = dims;
	profile->row_count = 0;
	profile->is_sorted = false;
	append_amounts(profile, now_ms, capacity);
}

void profile_fini(struct profile *profile)
{
	if (profile->cells != profile->inline_cells)
		free(profile->cells);
}

const int64_t *profile_free_now(const struct profile *profile)
{
	return profile->cells + 1;
}

static int compare_rows(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static void sort_rows(struct profile *profile)
{
	uint32_t last = 0;

	if (profile->is_sorted)
		return;
	qsort(row_at(profile, 1), profile->row_count - 1, row_size(profile), compare_rows);
	for (uint32_t i = 1; i < profile->row_count; i++) {
		const int64_t *change = row_at(profile, i), *before = row_at(profile, last);

		last += change[0] != before[0];
		int64_t *row = row_at(profile, last);

		row[0] = change[0];
		for (uint32_t k = 1; k <= profile->dims; k++)
			row[k] = before[k] + change[k];
	}
	profile->row_count = last + 1;
	profile->is_sorted = true;
}

/* The row that is in force at that time. */
static uint32_t find_row(const struct profile *profile, int64_t time_ms)
{
	uint32_t i;

	LOWER_BOUND(i, 1, profile->row_count, row_at(profile, i)[0] <= time_ms);
	return i - 1;
}

/* Returns the row that begins at that time. */
static uint32_t split_at(struct profile *profile, int64_t time_ms)
{
	const uint32_t i = find_row(profile, time_ms);

	if (row_at(profile, i)[0] == time_ms)
		return i;
	append_row(profile);
	memmove(row_at(profile, i + 1), row_at(profile, i),
		(profile->row_count - 1 - i) * row_size(profile));
	row_at(profile, i + 1)[0] = time_ms;
	return i + 1;
}

static void subtract(const struct profile *profile, uint32_t i, const int64_t *amounts)
{
	int64_t *left = row_at(profile, i) + 1;

	for (uint32_t k = 0; k < profile->dims; k++)
		left[k] -= amounts[k];
}

void profile_take(struct profile *profile, int64_t start_ms, int64_t end_ms, const int64_t *amounts)
{
	/* Undoing would add the same amounts back twice on the way, which could overflow. */
	if (!profile->is_sorted && start_ms == profile->cells[0] && amounts[0] >= 0) {
		subtract(profile, 0, amounts);
		if (end_ms != NEVER_MS)
			append_amounts(profile, end_ms, amounts);
		return;
	}
	sort_rows(profile);
	const uint32_t first = split_at(profile, start_ms);
	const uint32_t end = end_ms == NEVER_MS ? profile->row_count : split_at(profile, end_ms);

	for (uint32_t i = first; i < end; i++)
		subtract(profile, i, amounts);
}

static bool has_room(const struct profile *profile, uint32_t i, const int64_t *amounts)
{
	const int64_t *left = row_at(profile, i) + 1;

	for (uint32_t k = 0; k < profile->dims; k++)
		if (amounts[k] > 0 && amounts[k] > left[k])
			return false;
	return true;
}

bool profile_fits_now(const struct profile *profile, int64_t duration_ms, const int64_t *amounts)
{
	const int64_t end_ms = end_of(profile->cells[0], duration_ms);

	if (!profile->is_sorted) /* then room only grows */
		return has_room(profile, 0, amounts);
	for (uint32_t i = 0; i < profile->row_count && row_at(profile, i)[0] < end_ms; i++)
		if (!has_room(profile, i, amounts))
			return false;
	return true;
}

int64_t profile_earliest(struct profile *profile, int64_t from_ms, int64_t duration_ms,
			 const int64_t *amounts)
{
	int64_t start_ms = from_ms;

	if (!profile->is_sorted && has_room(profile, 0, amounts))
		return from_ms;
	sort_rows(profile);
	for (uint32_t i = find_row(profile, from_ms); i < profile->row_count; i++) {
		if (row_at(profile, i)[0] >= end_of(start_ms, duration_ms))
			break;
		if (!has_room(profile, i, amounts))
			start_ms =
				i + 1 < profile->row_count ? row_at(profile, i + 1)[0] : NEVER_MS;
	}
	return start_ms;
}

/* The parsers of display text. */
#include "sched/api/column_compat.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "sched/api/job_columns.h"

/* Longer than any text that is parsed here. */
#define PARSED_TEXT_MAX 256u

struct parsed_text {
	char s[PARSED_TEXT_MAX];
};

/* Empty if the cell is not text. */
static struct parsed_text text_of(struct listing_cell cell)
{
	struct parsed_text text = {""};

	if (cell.kind == CELL_TEXT && cell.text.len > 0)
		snprintf(text.s, sizeof(text.s), "%.*s", (int)cell.text.len,
			 (const char *)cell.text.data);
	return text;
}

/* --- Times and durations --- */

/* `2026-12-24T17:00:00Z` */
static struct listing_cell parse_time(const char *text)
{
	struct tm tm = {0};
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm);
	const time_t seconds = end && !*end ? timegm(&tm) : -1;

	return cell_if(seconds >= 0, (struct listing_cell){.kind = CELL_TIME,
							   .number = (uint64_t)seconds * 1000000});
}

/* `12s`, `3m 5s`, `2h 10m` or `3d 4h` */
static struct listing_cell parse_duration(const char *text)
{
	static const char units[] = "smhd";
	static const uint64_t unit_s[] = {1, 60, 3600, 86400};
	uint64_t total_s = 0;

	do {
		char *end;
		const uint64_t count = strtoull(text, &end, 10);
		const char *unit = *end ? strchr(units, *end) : NULL;

		if (end == text || !unit)
			return cell_nil();
		total_s += count * unit_s[unit - units];
		text = end + 1;
	} while (*text);
	return cell_duration(0, total_s * 1000000);
}

struct listing_cell column_compat_parse(struct listing_cell cell, const struct column *column)
{
	if (cell.kind == CELL_TEXT && column->type == COLUMN_TYPE_TIME)
		return parse_time(text_of(cell).s);
	if (cell.kind == CELL_TEXT && column->type == COLUMN_TYPE_DURATION)
		return parse_duration(text_of(cell).s);
	return cell;
}

/* --- Missing columns --- */

/* The text of `source` before the first `separator`. Nil if that is missing and `required`. */
static struct listing_cell text_before(const struct table *table, uint32_t row,
				       const struct column *source, const char *separator,
				       bool required)
{
	struct listing_cell cell = table_get(table, row, source->name);
	const struct parsed_text text = text_of(cell);
	const char *found = strstr(text.s, separator);

	if (found)
		cell.text.len = (size_t)(found - text.s);
	return cell_if(cell.kind == CELL_TEXT && (found || !required), cell);
}

struct listing_cell column_compat_derive(const struct table *table, uint32_t row,
					 const struct column *column)
{
	/* `executing (unknown)`. The overview, which has no JSON columns, needs this too. */
	if (column == &job_columns[JOB_COLUMN_STATE])
		return text_before(table, row, &job_columns[JOB_COLUMN_STATE_TEXT], " (", false);
	/* `0-30:10: 2 waiting, ...` */
	if (column == &job_columns[JOB_COLUMN_ARRAY_INDEXES])
		return text_before(table, row, &job_columns[JOB_COLUMN_ARRAY], ": ", true);
	return cell_nil();
}

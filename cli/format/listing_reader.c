/* Decoding, lookup and comparison of listings. */
#include "cli/format/listing_reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/worker_columns.h"

#define COMMAND_SHORT 24u
#define ELLIPSIS      "…"

struct table table_decode_or_empty(struct bytes encoded)
{
	struct table table;

	return table_decode(encoded, &table) == OK ? table : (struct table){0};
}

/* Returns false if the text was truncated. */
static bool format_raw_cell(const struct listing_cell *cell, char *out, size_t size)
{
	struct text_short storage;
	const struct bytes text = listing_cell_format(*cell, &storage).text;
	int len = 0;

	switch (cell->kind) {
	case CELL_NIL:
	case CELL_LIST:
		out[0] = '\0';
		break;
	case CELL_TEXT:
	case CELL_TIME:
	case CELL_DURATION:
	case CELL_DATE:
		len = snprintf(out, size, "%.*s", BYTES_ARG(text));
		break;
	case CELL_DECIMAL:
		/* Small values get more digits, so that a few short jobs do not show as zero. */
		len = snprintf(out, size, "%.*f", cell->number > 0 && cell->number < 100000 ? 4 : 2,
			       (double)cell->number / 1e6);
		break;
	case CELL_U64:
		len = snprintf(out, size, "%" PRIu64, cell->number);
		break;
	case CELL_BOOL:
		len = snprintf(out, size, "%s", cell->number ? "yes" : "no");
		break;
	}
	return len >= 0 && (size_t)len < size;
}

int table_cell_text(const struct listing_cell *cell, char *out, size_t size)
{
	(void)format_raw_cell(cell, out, size);
	text_sanitize(out, false);
	if (!out[0])
		snprintf(out, size, "-");
	return (int)strlen(out);
}

void table_display_text(const struct table *table, uint32_t row, uint32_t column, char *out,
			size_t size)
{
	const struct column *name = &job_columns[JOB_COLUMN_NAME];
	struct listing_cell cell = *table_cell(table, row, column);

	if (bytes_equal(table->names[column], bytes_str(job_columns[JOB_COLUMN_NAME_TEXT].name)) &&
	    table_has_column(table, name->name) &&
	    table_get(table, row, name->name).kind == CELL_NIL)
		cell.text = text_prefix(cell.text, COMMAND_SHORT);
	const size_t full_len = cell.text.len;
	cell.text = text_prefix(cell.text, size - sizeof(ELLIPSIS));
	const int len = table_cell_text(&cell, out, size);
	if (cell.text.len < full_len)
		memcpy(out + len, ELLIPSIS, sizeof(ELLIPSIS));
}

enum job_state table_job_state(const struct table *jobs, uint32_t row)
{
	const struct bytes name = column_read(jobs, row, &job_columns[JOB_COLUMN_STATE]).text;

	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++)
		if (bytes_equal(name, bytes_str(job_state_name(state))))
			return state;
	return JOB_NONE;
}

static int compare_texts(const void *a, const void *b)
{
	return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

struct bytes *table_sorted_texts(const struct table *table, uint32_t column)
{
	struct bytes *texts = must_calloc((size_t)table->row_count + 1, sizeof(*texts));

	for (uint32_t row = 0; row < table->row_count; row++)
		texts[row] = table_cell(table, row, column)->text;
	qsort(texts, table->row_count, sizeof(*texts), compare_texts);
	return texts;
}

bool table_shows_column(const struct table *table, uint32_t column, bool wide)
{
	return column < table->column_count - table->data_column_count &&
	       (wide || !table->wide_only[column]);
}

const char *table_text(const struct table *table, uint32_t row, const char *column, char *out,
		       size_t size)
{
	uint32_t index = table_find_column(table, column);

	out[0] = '\0';
	if (index < table->column_count)
		table_cell_text(table_cell(table, row, index), out, size);
	return out;
}

struct table_string table_string(const struct table *table, uint32_t row,
				 const struct column *column)
{
	struct table_string text = {{0}};

	table_text(table, row, column->name, text.s, sizeof(text.s));
	return text;
}

uint32_t table_find_row(const struct table *table, const char *column, const char *text)
{
	uint32_t index = table_find_column(table, column), row = 0;

	if (index == table->column_count)
		return table->row_count;
	while (row < table->row_count &&
	       !bytes_equal(table_cell(table, row, index)->text, bytes_str(text)))
		row++;
	return row;
}

/* --- comparison --- */

/* Columns that change merely because time passes. */
static bool is_elapsed_time_column(struct bytes name)
{
	static const struct column *const columns[] = {
		&job_columns[JOB_COLUMN_AGE],
		&member_columns[MEMBER_STATE_AGE_S],
		&worker_columns[WORKER_LAST_CONTACT],
		&worker_columns[WORKER_LAST_CONTACT_MS],
		&worker_columns[WORKER_LEASE],
		&worker_columns[WORKER_LEASE_MS],
		&discovery_columns[DISCOVERY_ANSWERED],
		&discovery_columns[DISCOVERY_NEXT],
		&discovery_columns[DISCOVERY_LAST_RESPONSE_MS],
		&discovery_columns[DISCOVERY_NEXT_ATTEMPT_MS],
	};

	for (size_t i = 0; i < sizeof(columns) / sizeof(*columns); i++)
		if (bytes_equal(name, bytes_str(columns[i]->name)))
			return true;
	return false;
}

/* Whether they look the same. */
static bool cells_equal(const struct listing_cell *left, const struct listing_cell *right)
{
	struct text_short storage[2];
	const struct listing_cell a = listing_cell_format(*left, &storage[0]),
				  b = listing_cell_format(*right, &storage[1]);

	return a.kind == b.kind &&
	       (a.kind == CELL_TEXT || a.kind == CELL_LIST ? bytes_equal(a.text, b.text)
							   : a.number == b.number);
}

struct diff {
	const struct table *before, *after;
	bool wide;
	uint32_t id_column; /* LISTING_COLUMNS_MAX if there is none */
};

static bool rows_equal(const struct diff *diff, uint32_t old_row, uint32_t row)
{
	for (uint32_t i = 0; i < diff->after->column_count; i++)
		if ((diff->wide || table_shows_column(diff->after, i, false)) &&
		    !diff->after->client_only[i] &&
		    !is_elapsed_time_column(diff->after->names[i]) &&
		    !cells_equal(table_cell(diff->before, old_row, i),
				 table_cell(diff->after, row, i)))
			return false;
	return true;
}

static bool rows_correspond(const struct diff *diff, uint32_t old_row, uint32_t row)
{
	if (diff->id_column == LISTING_COLUMNS_MAX)
		return rows_equal(diff, old_row, row);
	return cells_equal(table_cell(diff->before, old_row, diff->id_column),
			   table_cell(diff->after, row, diff->id_column));
}

static uint32_t find_id_column(const struct table *table)
{
	for (uint32_t i = 0; i < table->column_count; i++)
		if (bytes_equal(table->names[i], BYTES("id")) ||
		    bytes_equal(table->names[i], BYTES("ID")))
			return i;
	return LISTING_COLUMNS_MAX;
}

uint32_t table_name_column(const struct table *table)
{
	uint32_t id = find_id_column(table);

	return id == LISTING_COLUMNS_MAX || table->wide_only[id] ? 0 : id;
}

/* Both tables are in nearly the same order, so each search resumes at the previous match. */
void table_diff(const struct table *before, const struct table *after, bool wide,
		void (*on_change)(void *context, enum table_change change,
				  const struct table *table, uint32_t row),
		void *context)
{
	struct diff diff = {before, after, wide, find_id_column(after)};
	uint32_t rows = before->column_count == after->column_count ? before->row_count : 0,
		 cursor = 0;
	bool *matched = must_calloc((size_t)before->row_count + 1, sizeof(*matched));
	struct bytes *old_ids = rows && diff.id_column < LISTING_COLUMNS_MAX
					? table_sorted_texts(before, diff.id_column)
					: NULL;

	for (uint32_t row = 0; row < after->row_count; row++) {
		const bool is_new =
			old_ids && !bsearch(&table_cell(after, row, diff.id_column)->text, old_ids,
					    rows, sizeof(*old_ids), compare_texts);
		uint32_t tried = is_new ? rows : 0;

		while (tried < rows && (matched[cursor] || !rows_correspond(&diff, cursor, row))) {
			cursor = (cursor + 1) % rows;
			tried++;
		}
		if (tried == rows) {
			on_change(context, TABLE_ROW_ADDED, after, row);
			continue;
		}
		matched[cursor] = true;
		if (!rows_equal(&diff, cursor, row))
			on_change(context, TABLE_ROW_CHANGED, after, row);
	}
	for (uint32_t old_row = 0; old_row < before->row_count; old_row++)
		if (!matched[old_row])
			on_change(context, TABLE_ROW_REMOVED, before, old_row);
	free(old_ids);
	free(matched);
}

/* --- single cells of an encoded listing --- */

bool row_text(struct bytes encoded, uint32_t row, const char *column, char *out, size_t size)
{
	AUTO_TABLE table = table_decode_or_empty(encoded);
	const bool found = row < table.row_count && table_has_column(&table, column);
	const struct listing_cell cell = table_get(&table, row, column);

	must(size > 0);
	if (found && format_raw_cell(&cell, out, size))
		return true;
	out[0] = '\0';
	return false;
}

uint64_t row_number(struct bytes encoded, uint32_t row, const char *column)
{
	char text[32];

	return row_text(encoded, row, column, text, sizeof(text)) ? strtoull(text, NULL, 10) : 0;
}

struct id row_id(struct bytes encoded, uint32_t row, const char *column)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;

	return row_text(encoded, row, column, text, sizeof(text)) && id_parse(text, &id) == OK
		       ? id
		       : id_none;
}

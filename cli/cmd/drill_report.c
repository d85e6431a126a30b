#include "cli/cmd/drill_report.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

enum column { ID, STATE, ATTEMPT, CODE, UNKNOWN, COLUMNS };

struct row {
	char cell[COLUMNS][ID_TEXT_LEN + 1];
};

struct rows {
	struct row *row;
	uint32_t count;
};

static enum column column_of(struct bytes name)
{
	static const char *const names[COLUMNS] = {"ID", "STATE", "ATTEMPT", "CODE", "UNKNOWN"};
	enum column c = ID;

	if (name.len > 0 && name.data[0] == '+') /* of a wide table */
		name = bytes_of(name.data + 1, name.len - 1);
	while (c < COLUMNS && !bytes_equal(name, bytes_str(names[c])))
		c++;
	return c;
}

static void put_cell(struct row *row, enum column c, const struct listing_cell *cell)
{
	char *out = row->cell[c];

	if (cell->kind == CELL_TEXT)
		snprintf(out, sizeof(row->cell[c]), "%.*s", (int)cell->text.len,
			 (const char *)cell->text.data);
	else if (cell->kind == CELL_BOOL)
		snprintf(out, sizeof(row->cell[c]), "%s", cell->number ? "yes" : "");
	else if (cell->kind == CELL_U64)
		snprintf(out, sizeof(row->cell[c]), "%" PRIu64, cell->number);
}

/* Of no sheet there are no rows. */
static struct rows read_rows(struct bytes encoded)
{
	struct rows out = {0};
	struct listing_cursor r;
	struct listing_cell cell;

	if (listing_cursor_init(encoded, &r) != OK || r.row_count == 0)
		return out;
	out.row = calloc(r.row_count, sizeof(*out.row));
	must(out.row);
	for (; out.count < r.row_count; out.count++) {
		struct unpack names = r.names;

		for (uint32_t i = 0; i < r.column_count; i++) {
			enum column c = column_of(unpack_text(&names, 256));
			enum err err = listing_cursor_next(&r, &cell);

			must(err == OK);
			if (c < COLUMNS)
				put_cell(&out.row[out.count], c, &cell);
		}
	}
	return out;
}

static const struct row *find(const struct rows *rows, const char *id)
{
	for (uint32_t i = 0; i < rows->count; i++)
		if (!strcmp(rows->row[i].cell[ID], id))
			return &rows->row[i];
	return NULL;
}

static bool begins(const char *text, const char *context)
{
	return !strncmp(text, context, strlen(context));
}

static void add(struct drill_report *t, const struct row *was, const struct row *is)
{
	bool ran = begins(was->cell[STATE], "executing");

	if (!is)
		t->lost++;
	else if (begins(is->cell[STATE], "failed") && !is->cell[CODE][0])
		t->lost++; /* one that failed by itself has a code */
	else if (ran && strcmp(is->cell[ATTEMPT], was->cell[ATTEMPT]) != 0)
		t->restarted++;
	else if (ran && is->cell[UNKNOWN][0])
		t->unknown++;
	else if (ran)
		t->survived++;
}

struct drill_report drill_report_build(struct bytes before, struct bytes after,
				       struct bytes (*fetch_job)(void *context, const char *id),
				       void *context)
{
	struct rows was = read_rows(before), is = read_rows(after);
	struct drill_report t = {0};

	for (uint32_t i = 0; i < was.count; i++) {
		const struct row *row = find(&is, was.row[i].cell[ID]);
		struct rows one = {0};

		if (!row)
			one = read_rows(fetch_job(context, was.row[i].cell[ID]));
		add(&t, &was.row[i], row ? row : one.row);
		free(one.row);
	}
	free(was.row);
	free(is.row);
	return t;
}

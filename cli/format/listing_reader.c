#include "cli/format/listing_reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"

enum err grid_read(struct bytes packed, struct grid *g)
{
	struct sheet_reader r;
	enum err err = sheet_open(packed, &r);

	if (err)
		return err;
	if (r.columns > GRID_COLUMNS_MAX)
		return ERR_TOO_BIG;
	*g = (struct grid){.columns = r.columns, .rows = r.rows};
	for (uint32_t i = 0; i < r.columns; i++) {
		struct bytes name = unpack_text(&r.names, NAME_MAX_LEN);

		g->wide[i] = name.len && name.at[0] == '+';
		g->name[i] = bytes_of(name.at + g->wide[i], name.len - g->wide[i]);
	}
	g->cell = calloc((size_t)g->rows * g->columns + 1, sizeof(*g->cell));
	must(g->cell);
	for (size_t i = 0; i < (size_t)g->rows * g->columns; i++) {
		err = sheet_next(&r, &g->cell[i]);
		must(err == OK); /* checked when it was opened */
	}
	return OK;
}

void grid_fini(struct grid *g)
{
	free(g->cell);
	*g = (struct grid){.rows = 0};
}

const struct cell *grid_cell(const struct grid *g, uint32_t row, uint32_t column)
{
	must(row < g->rows);
	must(column < g->columns);
	return &g->cell[(size_t)row * g->columns + column];
}

int grid_cell_text(const struct cell *c, char *out, size_t size)
{
	switch (c->kind) {
	case CELL_TEXT:
		snprintf(out, size, "%.*s", (int)c->text.len, (const char *)c->text.at);
		text_clean(out, false);
		break;
	case CELL_U64:
		snprintf(out, size, "%llu", (unsigned long long)c->number);
		break;
	case CELL_BOOL:
		snprintf(out, size, "%s", c->number ? "yes" : "no");
		break;
	case CELL_NIL:
		snprintf(out, size, "-");
		break;
	}
	if (!out[0])
		snprintf(out, size, "-");
	return (int)strlen(out);
}

const char *grid_text(const struct grid *g, uint32_t row, const char *column, char *out,
		      size_t size)
{
	out[0] = '\0';
	for (uint32_t i = 0; i < g->columns; i++)
		if (bytes_same(g->name[i], bytes_str(column)))
			grid_cell_text(grid_cell(g, row, i), out, size);
	return out;
}

uint32_t grid_find(const struct grid *g, const char *column, const char *text)
{
	uint32_t at = 0, row = 0;

	while (at < g->columns && !bytes_same(g->name[at], bytes_str(column)))
		at++;
	if (at == g->columns)
		return g->rows;
	while (row < g->rows && !bytes_same(grid_cell(g, row, at)->text, bytes_str(text)))
		row++;
	return row;
}

/* --- what differs --- */

/* Columns that say no more than how late it is. */
static bool only_passes(struct bytes name)
{
	static const char *const names[] = {"since_s",    "AGE",      "LAST HEARD",
					    "LEASE OVER", "answered", "next"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (bytes_same(name, bytes_str(names[i])))
			return true;
	return false;
}

static bool cell_same(const struct cell *a, const struct cell *b)
{
	return a->kind == b->kind &&
	       (a->kind == CELL_TEXT ? bytes_same(a->text, b->text) : a->number == b->number);
}

struct pair {
	const struct grid *before, *now;
	bool wide;
	uint32_t id; /* column; GRID_COLUMNS_MAX: none */
};

static bool row_same(const struct pair *p, uint32_t old, uint32_t row)
{
	for (uint32_t i = 0; i < p->now->columns; i++)
		if ((p->wide || !p->now->wide[i]) && !only_passes(p->now->name[i]) &&
		    !cell_same(grid_cell(p->before, old, i), grid_cell(p->now, row, i)))
			return false;
	return true;
}

static bool row_is(const struct pair *p, uint32_t old, uint32_t row)
{
	if (p->id == GRID_COLUMNS_MAX)
		return row_same(p, old, row);
	return cell_same(grid_cell(p->before, old, p->id), grid_cell(p->now, row, p->id));
}

static uint32_t column_of_id(const struct grid *g)
{
	for (uint32_t i = 0; i < g->columns; i++)
		if (bytes_same(g->name[i], BYTES("id")) || bytes_same(g->name[i], BYTES("ID")))
			return i;
	return GRID_COLUMNS_MAX;
}

uint32_t grid_namer(const struct grid *g)
{
	uint32_t id = column_of_id(g);

	return id == GRID_COLUMNS_MAX || g->wide[id] ? 0 : id;
}

/* Both are in nearly the same order: a row is looked for from where the last one was. */
void grid_compare(const struct grid *before, const struct grid *now, bool wide,
		  void (*each)(void *with, enum grid_change change, const struct grid *g,
			       uint32_t row),
		  void *with)
{
	struct pair p = {before, now, wide, column_of_id(now)};
	uint32_t rows = before->columns == now->columns ? before->rows : 0, at = 0;
	bool *met = calloc((size_t)before->rows + 1, sizeof(*met));

	must(met);
	for (uint32_t row = 0; row < now->rows; row++) {
		uint32_t tried = 0;

		while (tried < rows && (met[at] || !row_is(&p, at, row))) {
			at = (at + 1) % rows;
			tried++;
		}
		if (tried == rows) {
			each(with, GRID_NEW, now, row);
			continue;
		}
		met[at] = true;
		if (!row_same(&p, at, row))
			each(with, GRID_CHANGED, now, row);
	}
	for (uint32_t old = 0; old < before->rows; old++)
		if (!met[old])
			each(with, GRID_GONE, before, old);
	free(met);
}

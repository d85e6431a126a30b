#include "cli/format/render.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/format/terminal.h"
#include "core/base/id.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"

#define TEXT     1024u
#define GAP      2u /* between two columns */
#define ID_SHORT 8u

int show_flag(int *argc, char **argv, enum show_form *form)
{
	static const char *const words[] = {"table", "wide", "json", "jsonl", "name", NULL};
	int kept = 0;

	*form = SHOW_TABLE;
	for (int i = 0; i < *argc; i++) {
		const char *word = NULL;
		if (!strcmp(argv[i], "--")) { /* a command's own words */
			while (i < *argc)
				argv[kept++] = argv[i++];
			break;
		}
		if (!strcmp(argv[i], "-o") || !strcmp(argv[i], "--output"))
			word = i + 1 < *argc ? argv[++i] : "";
		else if (!strncmp(argv[i], "-o", 2) && argv[i][2])
			word = argv[i] + 2 + (argv[i][2] == '=');
		else if (!strncmp(argv[i], "--output=", 9))
			word = argv[i] + 9;
		if (!word) {
			argv[kept++] = argv[i];
			continue;
		}
		uint32_t w = 0;
		while (words[w] && strcmp(words[w], word) != 0)
			w++;
		if (!words[w])
			return fail(EXIT_USAGE,
				    "-o takes table, wide, json, jsonl or name, not `%s`", word);
		*form = (enum show_form)w;
	}
	*argc = kept;
	return EXIT_GOOD;
}

static void json_text(struct bytes t)
{
	putchar('"');
	while (t.len > 0) {
		uint32_t c;
		size_t len = text_character(t, &c);

		if (len == 0)
			fputs("\\ufffd", stdout);
		else if (c == '"' || c == '\\')
			printf("\\%c", (int)c);
		else if (c < 0x20)
			printf("\\u%04x", c);
		else
			fwrite(t.at, 1, len, stdout);
		len += len == 0;
		t = bytes_of(t.at + len, t.len - len);
	}
	putchar('"');
}

/* A column's name as a key: `LAST HEARD` is last_heard. */
static void json_key(struct bytes name)
{
	putchar('"');
	for (size_t i = 0; i < name.len; i++) {
		char c = (char)name.at[i];
		putchar(c == ' ' ? '_' : c >= 'A' && c <= 'Z' ? c + 32 : c);
	}
	putchar('"');
}

void show_json_row(const struct grid *g, uint32_t row)
{
	putchar('{');
	for (uint32_t i = 0; i < g->columns; i++) {
		const struct cell *c = grid_cell(g, row, i);
		if (i)
			putchar(',');
		json_key(g->name[i]);
		putchar(':');
		switch (c->kind) {
		case CELL_TEXT:
			json_text(c->text);
			break;
		case CELL_U64:
			printf("%llu", (unsigned long long)c->number);
			break;
		case CELL_BOOL:
			fputs(c->number ? "true" : "false", stdout);
			break;
		case CELL_NIL:
			fputs("null", stdout);
			break;
		}
	}
	putchar('}');
}

static void show_json(const struct grid *g)
{
	putchar('[');
	for (uint32_t r = 0; r < g->rows; r++) {
		fputs(r ? ",\n " : "", stdout);
		show_json_row(g, r);
	}
	puts("]");
}

/* --- tables --- */

struct table {
	const struct grid *g;
	uint32_t first; /* column */
	bool wide;
	uint32_t columns;                  /* of the terminal; 0: nobody counts */
	uint32_t width[GRID_COLUMNS_MAX];  /* in characters */
	uint32_t id_len[GRID_COLUMNS_MAX]; /* so much is shown of ids; 0: all */
};

static uint32_t characters(const char *text)
{
	uint32_t count = 0;

	for (; *text; text++)
		count += ((unsigned char)*text & 0xc0) != 0x80;
	return count;
}

static bool is_shown(const struct table *t, uint32_t column)
{
	return column >= t->first && (t->wide || !t->g->wide[column]);
}

/* Row 0 is the columns' names. */
static void text_of(const struct table *t, uint32_t row, uint32_t column, char text[TEXT])
{
	const struct grid *g = t->g;

	if (row > 0) {
		grid_cell_text(grid_cell(g, row - 1, column), text, TEXT);
		if (t->id_len[column] && strlen(text) == ID_TEXT_LEN)
			text[t->id_len[column]] = '\0';
		return;
	}
	snprintf(text, TEXT, "%.*s", (int)g->name[column].len, (const char *)g->name[column].at);
	for (char *c = text; *c; c++)
		*c = (char)(*c == '_' ? ' ' : *c >= 'a' && *c <= 'z' ? *c - 32 : *c);
}

/* The width of a line. */
static uint32_t measure(struct table *t)
{
	uint32_t all = 0;
	char text[TEXT];

	for (uint32_t i = 0; i < t->g->columns; i++) {
		t->width[i] = 0;
		for (uint32_t r = 0; r <= t->g->rows && is_shown(t, i); r++) {
			text_of(t, r, i, text);
			uint32_t len = characters(text);
			t->width[i] = len > t->width[i] ? len : t->width[i];
		}
		all += t->width[i] ? t->width[i] + GAP : 0;
	}
	return all ? all - GAP : 0;
}

/* So much of the ids in a column as tells them apart there; 0: it holds something else. */
static uint32_t id_len_of(const struct grid *g, uint32_t column)
{
	uint32_t len = 0;

	for (uint32_t r = 0; r < g->rows; r++) {
		const struct cell *one = grid_cell(g, r, column);
		char text[ID_TEXT_LEN + 1];
		struct id id;

		if (one->kind == CELL_NIL)
			continue;
		grid_cell_text(one, text, sizeof(text));
		if (one->kind != CELL_TEXT || one->text.len != ID_TEXT_LEN ||
		    id_parse(text, &id) != OK)
			return 0;
		len = len ? len : ID_SHORT;
		for (uint32_t k = 0; k < r; k++) {
			const struct bytes other = grid_cell(g, k, column)->text;

			while (other.len && !bytes_same(other, one->text) &&
			       !memcmp(other.at, one->text.at, len))
				len++;
		}
	}
	return len;
}

static void print_line(const struct table *t, uint32_t row)
{
	uint32_t at = 0, owed = 0; /* blanks of the last column are never printed */
	char text[TEXT];

	for (uint32_t i = t->first; i < t->g->columns; i++) {
		if (!is_shown(t, i))
			continue;
		text_of(t, row, i, text);
		uint32_t len = characters(text);
		if (t->g->cut && t->columns && at + owed + len > t->columns) {
			uint32_t room = t->columns > at + owed ? t->columns - at - owed : 0;
			char *end = text;

			while (*end && (room > 0 || ((unsigned char)*end & 0xc0) == 0x80))
				room -= ((unsigned char)*end++ & 0xc0) != 0x80;
			*end = '\0';
			if (*text)
				printf("%*s%s", (int)owed, "", text);
			break;
		}
		printf("%*s%s", (int)owed, "", text);
		at += owed + len;
		owed = t->width[i] - len + GAP;
	}
	putchar('\n');
}

/* From column `first` on. Where that is wider than the terminal, ids are as short as one may type them. */
static void show_table(const struct grid *g, uint32_t first, bool wide)
{
	struct table t = {.g = g, .first = first, .wide = wide, .columns = terminal_columns()};

	if (measure(&t) > t.columns && t.columns) {
		for (uint32_t i = first; i < g->columns; i++)
			t.id_len[i] = id_len_of(g, i);
		(void)measure(&t);
	}
	for (uint32_t r = 0; r <= g->rows; r++)
		print_line(&t, r);
}

/* One row, a line for each of its first columns. */
static void show_row(const struct grid *g, uint32_t row, uint32_t columns)
{
	char text[TEXT];

	for (uint32_t i = 0; i < columns; i++) {
		grid_cell_text(grid_cell(g, row, i), text, sizeof(text));
		printf("%-18.*s %s\n", (int)g->name[i].len, (const char *)g->name[i].at, text);
	}
}

static void show_upright(const struct grid *g)
{
	for (uint32_t r = 0; r < g->rows; r++) {
		show_row(g, r, g->columns);
		if (r + 1 < g->rows)
			putchar('\n');
	}
}

void show_text(struct bytes text)
{
	if (text.len > 0 && isatty(STDOUT_FILENO)) {
		char *clean = strndup((const char *)text.at, text.len), *rest = clean, *piece;

		must(clean);
		while ((piece = strsep(&rest, "\t"))) { /* tabs do no harm */
			text_clean(piece, true);
			printf("%s%s", piece, rest ? "\t" : "");
		}
		free(clean);
	} else {
		fwrite(text.at, 1, text.len, stdout);
	}
}

int show_unread(void)
{
	return fail(EXIT_OTHER, "the answer could not be read: is the node of another version?");
}

int show_parts(struct bytes packed, enum show_form form, uint32_t lead)
{
	struct grid g;

	if (form != SHOW_TABLE && form != SHOW_WIDE)
		return show_sheet(packed, form, false);
	if (grid_read(packed, &g) != OK)
		return show_unread();
	if (g.rows > 0)
		show_row(&g, 0, lead < g.columns ? lead : g.columns);
	if (g.rows > 0 && g.columns > lead) {
		putchar('\n');
		show_table(&g, lead, form == SHOW_WIDE);
	}
	grid_fini(&g);
	return EXIT_GOOD;
}

void show_grid(const struct grid *g, enum show_form form, bool upright)
{
	char text[TEXT];

	switch (form) {
	case SHOW_TABLE:
	case SHOW_WIDE:
		if (upright)
			show_upright(g);
		else
			show_table(g, 0, form == SHOW_WIDE);
		break;
	case SHOW_JSON:
		show_json(g);
		break;
	case SHOW_JSONL:
		for (uint32_t r = 0; r < g->rows; r++) {
			show_json_row(g, r);
			putchar('\n');
		}
		break;
	case SHOW_NAME:
		for (uint32_t r = 0; r < g->rows && g->columns; r++) {
			grid_cell_text(grid_cell(g, r, upright ? 0 : grid_namer(g)), text,
				       sizeof(text));
			puts(text);
		}
		break;
	}
}

int show_sheet(struct bytes packed, enum show_form form, bool upright)
{
	struct grid g;

	if (grid_read(packed, &g) != OK)
		return show_unread();
	show_grid(&g, form, upright);
	grid_fini(&g);
	return EXIT_GOOD;
}

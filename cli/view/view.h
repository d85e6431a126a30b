/* The renderer of the views for people. A view declares its columns, and this lays them out as a table or as the
 * fields of one row. Whatever it prints is sanitized, and fits the width. */
#pragma once

#include <stdio.h>

#include "cli/view/phrase.h"
#include "sched/shared/api/column_reader.h"

#define VIEW_TEXT_SIZE 1024u

struct screen {
	FILE *out;
	uint32_t width;
	bool has_colour;
	bool is_remote;  /* this machine's accounts are not the cluster's */
	uint64_t now_us; /* wall clock */
};

/* Whether stdout is a terminal, and NO_COLOR is not set. */
bool terminal_wants_colour(void);
/* For stdout as it is now. */
struct screen screen_of_terminal(bool is_remote);

enum tone { TONE_PLAIN, TONE_GOOD, TONE_ACTIVE, TONE_WARNING, TONE_BAD, TONE_HEADING };

/* Starts as zero. An empty one is left out. */
struct view_text {
	char s[VIEW_TEXT_SIZE];
	enum tone tone;
};

/* Append, after `separator` unless the text is empty. What does not fit ends in an ellipsis. */
void view_add(struct view_text *text, const char *separator, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for a cell, unless it is empty. Times and durations become phrases. */
void view_add_cell(struct view_text *text, const char *separator, struct listing_cell cell,
		   const struct screen *screen);

struct view_row {
	const struct screen *screen;
	const struct table *table;
	uint32_t index;
};

/* Append the first characters of the row's `id`. */
void view_add_short_id(struct view_row row, const struct column *id, struct view_text *out);

/* A table of these ends with one that has no title. */
struct view_column {
	const char *title;
	/* Where the text comes from. With neither, it is the listing's column that has the title as its name. */
	const struct column *source;
	void (*format)(struct view_row row, struct view_text *out);

	/* The rest is for tables. */
	uint32_t drop_rank; /* if the line is too long, the highest goes first; 0 stays */
	uint32_t min_width; /* it may be cut to this before any is dropped; 0: it is never cut */
	bool wraps;         /* instead of being cut; only for the last */
};

struct view_table {
	const struct view_column *columns;
	bool is_sorted;    /* by the first column, with numbers in their order */
	uint32_t max_rows; /* 0 for all. With a limit, no row takes more than one line */
};

/* Columns that are empty in every row are left out. Without rows, it prints nothing. */
void view_print_table(const struct screen *screen, const struct table *table,
		      struct view_table form);
/* A line for each column that is not empty. Returns the width of the titles. */
uint32_t view_print_fields(struct view_row row, const struct view_column *columns);
/* One such line. The title is padded to `title_width`, and the text is wrapped below itself. */
void view_print_field(const struct screen *screen, const struct view_text *title,
		      uint32_t title_width, const struct view_text *text);
void view_print_paragraph(const struct screen *screen, const struct view_text *text);
/* Cut instead of wrapped. */
void view_print_line(const struct screen *screen, const struct view_text *text);
/* Print at most `height` lines of what `draw` prints. If there are more, the last is an ellipsis. */
void view_draw_page(const struct screen *screen, uint32_t height,
		    void (*draw)(const struct screen *screen, void *context), void *context);

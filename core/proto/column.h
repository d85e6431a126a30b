/* Typed columns. One table describes a listing (core/proto/listing.h) to the node that writes it,
 * to the CLI, and to the API and its OpenAPI document.
 *
 * A table is a macro with one row for each column, in the order of the API's fields:
 *
 *     #define PET_COLUMNS(X) \
 *             X(PET_NAME, TEXT, "NAME", IN_TABLE, API("name", "Its name", .required = true)) \
 *             X(PET_BORN, TIME, "BORN", IN_WIDE, API("born_at", "Null if unknown")) \
 *             X(PET_AGE, DURATION, "AGE", IN_TABLE, NO_API)
 *
 * A row holds the id, the type, the name, the place and the API field. The name is wire format, the
 * table header and, in lower case, the CLI's JSON key. Only witan-http expands the API field (see
 * net/http/api/schema.h), so its text is not in the agent. The macro has three uses:
 *
 *     enum pet_column { PET_COLUMNS(COLUMN_ENUM) };
 *     const struct column pet_columns[] = {PET_COLUMNS(COLUMN_ENTRY)};
 *     static const struct api_field pet_fields[] = {PET_COLUMNS(COLUMN_FIELD)};
 *
 * The node writes rows with listing_add_row() and a getter, which is a switch over the enum: a
 * column without a case fails the build. Clients read cells with sched/shared/api/column_reader.h. */
#pragma once

#include "core/proto/listing.h"

#pragma GCC diagnostic error "-Wswitch-enum" /* also without -Werror */

/* A cell of any type may be nil. */
enum column_type {
	COLUMN_TYPE_TEXT,
	COLUMN_TYPE_NUMBER,
	COLUMN_TYPE_BOOL,
	COLUMN_TYPE_TIME,
	COLUMN_TYPE_DURATION,
	COLUMN_TYPE_DATE,
	COLUMN_TYPE_DECIMAL, /* not in the API */
	/* Text for people. In the API, the object of the fields that have it as their `parent`. */
	COLUMN_TYPE_SUMMARY,
	/* Lists, which cannot be in a table. */
	COLUMN_TYPE_TEXTS,
	COLUMN_TYPE_NUMBERS,
	COLUMN_TYPE_MAP,    /* `name=value` texts */
	COLUMN_TYPE_COUNTS, /* `name=N` texts */
};

/* Where the CLI shows a column. Each place implies the ones after it. */
enum column_place {
	IN_TABLE = 1,
	IN_WIDE,
	IN_JSON,
	IN_CLIENT, /* for the client's code alone and only with typed cells */
};

/* A table can also describe a second listing, typically the detail of one row. */
#define IN_DETAIL(place) ((place) << 3)
#define IN_BOTH(place)   ((place) | IN_DETAIL(place))

struct column {
	char name[30];
	uint8_t type;
	uint8_t places;
};

#define COLUMN_ENUM(id, type, name, places, api)  id,
#define COLUMN_ENTRY(id, type, name, places, api) {name, COLUMN_TYPE_##type, places},

/* The columns of one listing. */
struct column_view {
	const struct column *columns;
	uint32_t count;
	bool is_detail;        /* it has the IN_DETAIL() places */
	bool json_needs_query; /* the IN_JSON columns are only in pages (listing_page.h) */
	const struct column *also_in_table; /* a column whose place is overridden, or NULL */
	/* The released order, where it is not the table's. Other columns follow in the table's order,
	 * so a new one need not be listed. IN_JSON and IN_CLIENT columns always come last. */
	const uint8_t *order;
	uint32_t order_count;
};

/* Initializers for a view. */
#define VIEW_OF(table) .columns = (table), .count = sizeof(table) / sizeof(*(table))
#define VIEW_ORDER(...)                                                                            \
	.order = (const uint8_t[]){__VA_ARGS__}, .order_count = sizeof((uint8_t[]){__VA_ARGS__})

/* 0 if the column is not in the view. */
enum column_place column_view_place(const struct column_view *view, uint32_t id);

/* --- Writing --- */

struct rpc_request;

/* Start the response to `request`, which decides whether cells are typed. With NULL they are not. */
void listing_init_view(struct listing_builder *listing, const struct column_view *view,
		       const struct rpc_request *request, size_t limit);
/* The same for a builder without columns. */
void listing_set_view(struct listing_builder *listing, const struct column_view *view,
		      const struct rpc_request *request, bool with_json);

/* Returns the cell of `row` in the column `id`. It may borrow from `scratch`, which is empty. */
typedef struct listing_cell column_getter(struct buffer *scratch, const void *row, uint32_t id);

void listing_add_row(struct listing_builder *listing, column_getter *get, const void *row);

/* --- Cells --- */

static inline struct listing_cell cell_nil(void)
{
	return (struct listing_cell){.kind = CELL_NIL, .text = BYTES("")};
}

/* `cell` if the condition holds, and otherwise nil. */
static inline struct listing_cell cell_if(bool condition, struct listing_cell cell)
{
	return condition ? cell : cell_nil();
}

static inline struct listing_cell cell_bool(bool value)
{
	return (struct listing_cell){.kind = CELL_BOOL, .number = value};
}

static inline struct listing_cell cell_number(uint64_t value)
{
	return (struct listing_cell){.kind = CELL_U64, .number = value};
}

/* Nil for 0. */
static inline struct listing_cell cell_optional_number(uint64_t value)
{
	return cell_if(value != 0, cell_number(value));
}

/* Nil for 0. */
static inline struct listing_cell cell_time(uint64_t wall_us)
{
	return cell_if(wall_us != 0, (struct listing_cell){.kind = CELL_TIME, .number = wall_us});
}

/* Never negative. */
static inline struct listing_cell cell_duration(uint64_t from_us, uint64_t to_us)
{
	return (struct listing_cell){.kind = CELL_DURATION,
				     .number = to_us > from_us ? to_us - from_us : 0};
}

/* Texts. Each appends to `scratch` and returns all that it holds, so several calls build one cell.
 * An empty optional text and id_none are nil. */
struct listing_cell cell_bytes(struct buffer *scratch, struct bytes text);
struct listing_cell cell_text(struct buffer *scratch, const char *text);
struct listing_cell cell_optional_text(struct buffer *scratch, const char *text);
struct listing_cell cell_id(struct buffer *scratch, struct id id);
struct listing_cell cell_format(struct buffer *scratch, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Text in parts: append an item, after `separator` unless it is the first. Returns all so far. */
struct listing_cell cell_append(struct buffer *scratch, const char *separator, struct bytes item);
/* The same for each of `strings`, an encoded array that may be empty. */
struct listing_cell cell_append_strings(struct buffer *scratch, const char *separator,
					struct bytes strings);

/* Lists: start with cell_list(), and add to it. */
struct listing_cell cell_list(void);
void cell_list_add_number(struct buffer *scratch, struct listing_cell *list, uint64_t value);
void cell_list_add_text(struct buffer *scratch, struct listing_cell *list, struct bytes text);
void cell_list_add_count(struct buffer *scratch, struct listing_cell *list, const char *name,
			 uint64_t count);
/* The list of an encoded array of strings, which may be empty. */
struct listing_cell cell_strings(struct buffer *scratch, struct bytes strings);

/* Field tables. One table describes a JSON object to the validator (validate.h), the renderer
 * (render.h) and the OpenAPI document (openapi.h). */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "core/proto/column.h"

enum api_type {
	API_STRING,
	API_INTEGER, /* never negative */
	API_BOOL,
	API_TIME,       /* RFC 3339 */
	API_MAP,        /* names to strings; `name=value` strings in RPCs */
	API_SCALAR_MAP, /* the same, but a request may also give integers and booleans */
	API_COUNT_MAP,  /* names to integers; `name=N` strings in RPCs */
	API_OBJECT,
};

struct api_field {
	const char *name;
	enum api_type type;
	const char *help;
	/* In a request, the field must be present; null counts as absent. In a response, it is never
	 * null. */
	bool required;
	bool list;                       /* an array of `type` */
	const struct api_schema *schema; /* for API_OBJECT */
	const char *const *choices;      /* for API_STRING; ends with NULL */

	/* Requests only. A maximum of 0 sets no limit. */
	uint64_t min, max; /* an integer's value, or a string's length in bytes */
	uint32_t min_items, max_items;
	bool pair; /* a string of the form NAME=VALUE */
	/* For the OpenAPI document alone; the handler checks these. */
	const char *pattern;
	bool documented_as_counts; /* an API_SCALAR_MAP whose values must be whole numbers */

	/* Responses only. The value comes from `compute`, which returns a new reference or NULL, or
	 * else from the source's key `name`. If that is not an object but the field is, the nested
	 * fields come from the same source. */
	json_t *(*compute)(json_t *source);
	bool omit_null; /* leave the key out instead */

	/* In a column table, and in API_COLUMNS(). */
	const char *parent; /* the field is nested in the object with this name */
	uint8_t parts;      /* bits that assign the fields of one table to several schemas */
	const struct api_field *columns;
	const struct column_view *view;
};

struct api_schema {
	const char *name;               /* in the OpenAPI document; NULL for query parameters */
	const struct api_field *fields; /* ends with an entry without a name */
	const struct api_schema *base;  /* its fields come first; may be NULL */
};

/* The start of an api_field initializer. Other members may follow the help text. */
#define FIELD(key, kind, ...)                                                                      \
	{                                                                                          \
		.name = (key), .type = API_##kind, .help = __VA_ARGS__                             \
	}

/* Define the schema `variable` from its name, its base and its fields. */
#define API_SCHEMA(variable, name, base, ...)                                                      \
	const struct api_schema variable = {name, (const struct api_field[]){__VA_ARGS__, {0}},    \
					    base}

/* The entry for a row of a column table. Other members may follow the help text in API(). */
#define COLUMN_FIELD(id, type, name, places, api) {AS_FIELD_##type, api},
#define API(key, ...)                             .name = (key), .help = __VA_ARGS__
#define NO_API                                    .name = NULL
/* The column is in the source under `key`, for a field that is declared elsewhere or computed. */
#define API_SOURCE(key) .name = (key), .parts = 0x80

/* The `fields` of a schema that is made from a column table: those of `table`, an array of
 * COLUMN_FIELD entries, that are in the view. `.parent` or `.parts` may follow the view, to select the
 * fields with that parent, or with one of those parts. Otherwise it has those with neither. */
#define API_COLUMNS(table, ...) (&(const struct api_field){.columns = (table), .view = __VA_ARGS__})

/* Define a schema that is the only one of its column table, such as USER_COLUMNS. */
#define API_LISTING_SCHEMA(variable, name, base, table, view)                                      \
	const struct api_schema variable = {                                                       \
		name, API_COLUMNS(((const struct api_field[]){table(COLUMN_FIELD)}), view), base}

#define AS_FIELD_TEXT     .type = API_STRING
#define AS_FIELD_NUMBER   .type = API_INTEGER
#define AS_FIELD_BOOL     .type = API_BOOL
#define AS_FIELD_TIME     .type = API_TIME
#define AS_FIELD_DURATION .type = API_INTEGER /* milliseconds */
#define AS_FIELD_DATE     .type = API_STRING
#define AS_FIELD_DECIMAL  .type = API_STRING
#define AS_FIELD_SUMMARY  .type = API_OBJECT
#define AS_FIELD_TEXTS    .type = API_STRING, .list = true
#define AS_FIELD_NUMBERS  .type = API_INTEGER, .list = true
#define AS_FIELD_MAP      .type = API_MAP
#define AS_FIELD_COUNTS   .type = API_COUNT_MAP

/* Iterate over the schema's own fields, without those of the base. Start with NULL. */
const struct api_field *api_schema_next(const struct api_schema *schema,
					const struct api_field *previous);
/* The field at `index`, counting those of the base, or NULL after the last. */
const struct api_field *api_schema_field(const struct api_schema *schema, uint32_t index);
/* `schema` may be NULL. */
const struct api_field *api_schema_find(const struct api_schema *schema, const char *name);
/* The index of `text` among `choices`, or -1. */
int api_choice_index(const char *const *choices, const char *text);

/* Builds responses from field tables.
 *
 * A source is a JSON object of raw values. That of a listing's row has the API name of each column
 * that is not nil. All functions return a new reference. */
#pragma once

#include "core/proto/table.h"
#include "net/http/api/schema.h"

/* An object with exactly the schema's fields. A value that is missing, empty text or of another
 * type becomes null, or an empty list or map. Takes the reference to `source`. */
json_t *api_render(const struct api_schema *schema, json_t *source);

/* The rendered rows, or NULL for an invalid listing. */
json_t *api_listing_rows(struct bytes listing, const struct api_schema *schema);
/* The source of one row, of all rows, or of the first. `schema` or its base has the column table.
 * The last two return NULL for an invalid listing, and the last also for an empty one. */
json_t *api_row_source(const struct table *table, uint32_t row, const struct api_schema *schema);
json_t *api_listing_sources(struct bytes listing, const struct api_schema *schema);
json_t *api_listing_source(struct bytes listing, const struct api_schema *schema);
/* The cursor of the next page, or NULL. */
json_t *api_listing_cursor(struct bytes listing);

/* Builds responses from field tables.
 *
 * A source is a JSON object of raw values. That of a listing's row has a key for each column, in
 * lower case with underscores. All functions return a new reference. */
#ifndef NET_HTTP_API_RENDER_H
#define NET_HTTP_API_RENDER_H

#include "core/base/bytes.h"
#include "net/http/api/schema.h"

/* An object with exactly the schema's fields. A value that is missing, empty text or of another
 * type becomes null, or an empty list or map. */
json_t *api_render(const struct api_schema *schema, json_t *source);

/* The rendered rows, or their sources if `schema` is NULL. NULL for an invalid listing. */
json_t *api_listing_rows(struct bytes listing, const struct api_schema *schema);
/* The source of the first row, or NULL. */
json_t *api_listing_first(struct bytes listing);
/* The cursor of the next page, or NULL. */
json_t *api_listing_cursor(struct bytes listing);

#endif

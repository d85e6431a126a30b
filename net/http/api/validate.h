/* Checks a request's body and query parameters against their field tables. */
#pragma once

#include "net/http/api/limits.h"
#include "net/http/api/schema.h"
#include "net/http/base/exchange.h"

struct api_violation {
	char field[API_FIELD_PATH_MAX]; /* for example steps[3].command[0] */
	char problem[320];              /* continues a sentence that starts with the field */
};

/* Both take a zeroed `out`, and fill it on failure. A NULL schema allows no fields. They turn
 * whole numbers such as 2.0 into integers, and remove an optional [] where items are required. */
bool api_validate(const struct api_schema *schema, json_t *object, struct api_violation *out);
/* Add the query parameters to `object` as typed values, and validate them. */
bool api_validate_query(const struct api_schema *schema, const struct exchange *x, json_t *object,
			struct api_violation *out);

/* Generates the OpenAPI 3.1 document from the route table and its field tables. */
#pragma once

#include "net/http/api/routes.h"

/* Returns a new reference. */
json_t *openapi_document(const struct api_route *routes);

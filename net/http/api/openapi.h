/* Generates the OpenAPI 3.1 document from the route table and its field tables. */
#ifndef NET_HTTP_API_OPENAPI_H
#define NET_HTTP_API_OPENAPI_H

#include "net/http/api/routes.h"

/* Returns a new reference. */
json_t *openapi_document(const struct api_route *routes);

#endif

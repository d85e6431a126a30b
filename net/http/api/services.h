/* What services and calendar entries have in common. */
#ifndef NET_HTTP_API_SERVICES_H
#define NET_HTTP_API_SERVICES_H

#include "net/http/api/call.h"

/* The fields `name`, `updated_at`, `user` and `uid`. */
extern const struct api_schema stored_job_schema;

/* Responds with an error about `field` unless `name` is valid. */
bool services_check_name(struct api_call *call, const char *field, const char *name);

#endif

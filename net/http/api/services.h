/* What services and calendar entries have in common. */
#pragma once

#include "net/http/api/call.h"

/* The fields `name`, `updated_at`, `user` and `uid`. */
extern const struct api_schema stored_job_schema;

/* Responds with an error about `field` unless `name` is valid. */
bool services_check_name(struct api_call *call, const char *field, const char *name);

/* The response of services_respond_stored(). */
extern const struct api_schema stored_job_result_schema;

/* Copy the field `file` to the empty `text` with normalized line endings, and keep its warnings
 * for services_respond_stored(). Responds with an error if it returns false. */
bool services_read_file(struct api_call *call, struct bytes settings, struct buffer *text);
void services_respond_stored(struct api_call *call, struct bytes body);

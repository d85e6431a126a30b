/* What services and calendar entries have in common. */
#ifndef NET_HTTP_API_SERVICES_H
#define NET_HTTP_API_SERVICES_H

#include "net/http/api/call.h"

/* The fields `name`, `updated_at`, `user` and `uid`. */
extern const struct api_schema stored_job_schema;

/* Responds with an error about `field` unless `name` is valid. */
bool services_check_name(struct api_call *call, const char *field, const char *name);

/* The response of services_put(). */
extern const struct api_schema stored_job_result_schema;

/* Copy the field `file` to the empty `text` with normalized line endings, and keep its warnings
 * for services_put(). Responds with an error if it returns false. */
bool services_read_file(struct api_call *call, struct bytes settings, struct buffer *text);
/* Send the operation's RPC, and respond with the warnings. Releases the input. */
void services_put(struct api_call *call, enum err encoded);

#endif

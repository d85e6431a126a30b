/* Bodies above HTTP_BODY_MAX, which only a table may fill.
 *
 * The server reads one only after the token has been verified, and within HTTP_LARGE_BUDGET. Decoding it takes
 * seconds, so that is done on another thread. */
#pragma once

#include "net/http/api/call.h"

/* For an exchange whose body is pending. Responds with an error, or asks for the body. */
void large_body_admit(struct exchange *x, const struct api_operation *operation);
/* Responds with an error unless `body` would be within HTTP_BODY_MAX without its large fields. */
bool large_body_check_rest(struct api_call *call, json_t *body);
/* Call `work`, and `done` unless that has failed. If the body is large, `work` runs on another thread.
 * It may then use the call's own members and api_fail(), but of the exchange only the body. */
void large_body_process(struct api_call *call, api_work_fn *work, api_fn *done);

/* Requests for one page of a listing. */
#pragma once

#include "core/proto/listing_query.h"
#include "net/http/api/call.h"

/* The query parameter `cursor`. */
extern const struct api_schema page_cursor_schema;
/* That, and `limit`. */
extern const struct api_schema page_schema;
/* Those, and `user`, `since` and `until`. */
extern const struct api_schema page_history_schema;

/* The query for the parameters above. */
struct listing_query page_query(const struct api_call *call, uint32_t default_limit);
/* Add `query` to the call's arguments, and send the operation's RPC. Skips pages that are empty but
 * not the last. Uses `call->state`. */
void page_request(struct api_call *call, enum err encoded, struct listing_query query,
		  api_result_fn *done);
/* From `done`: repeat the request with another limit, and from `cursor` unless that is NULL. */
void page_request_again(struct api_call *call, const struct bytes *cursor, uint32_t limit);
/* The handler of a listing without arguments or filters. */
void page_list(struct api_call *call);
/* Respond with the only row that a filter on the path parameter has left. */
void page_respond_single(struct api_call *call, struct bytes body);
/* Request the members after `cursor`, for a handler that reads all pages. Uses no call state. */
void page_request_members(struct api_call *call, const char *cursor, api_result_fn *done);

/* A request that stands for several requests of one method, each for one job or group.
 *
 *     arguments: [true, [arguments as bin, ...]]
 *     response:  [[[position, rpc_response as bin], ...]]
 *
 * The list has the method and the idempotency key of its items. The director handles each item like a
 * request of its own, in order and in one step, so their changes share a commit. A director that knows
 * no lists refuses one with EXIT_USAGE, because the first argument of these methods is a string.
 *
 * The response leaves out the items that have to be sent again: those that got a retryable error, and
 * those for which there was no room or time. The list fails as a whole, with a retryable error, if no
 * item is answered or the outcome of one is unknown. So a success is always progress. */
#pragma once

#include "core/proto/rpc.h"

#define REQUEST_LIST_MAX 1000u
/* Of all answers, as request_list_add_answer() encodes them. */
#define REQUEST_LIST_ANSWERS_MAX (FRAME_MAX - 64u)

struct request_list {
	uint32_t count;
	struct bytes items[REQUEST_LIST_MAX];
};

/* Appends the arguments of the item at `position` to `out`. */
typedef enum err request_item_encoder(const void *context, uint32_t position, struct buffer *out);

/* Whether these arguments are a list, though perhaps a malformed one. */
bool request_is_list(enum rpc_method method, struct bytes arguments);
MUST_USE enum err request_list_encode(uint32_t count, request_item_encoder *encode,
				      const void *context, struct buffer *out);
/* `out` borrows from `arguments`. */
MUST_USE enum err request_list_decode(struct bytes arguments, struct request_list *out);

/* Appends to `answers`, which is unchanged if it has no room. */
MUST_USE enum err request_list_add_answer(struct buffer *answers, uint32_t position,
					  const struct rpc_response *response);
MUST_USE enum err request_list_response_encode(struct bytes answers, uint32_t answer_count,
					       struct buffer *out);
/* For a list of `count` items. Each item of `out` is an encoded rpc_response that borrows from `body`,
 * or empty if it was left out. */
MUST_USE enum err request_list_response_decode(struct bytes body, uint32_t count,
					       struct request_list *out);

/* Builds one page of a listing, by keyset pagination.
 *
 * Every row has a key that never changes, and rows are offered in ascending key order. The cursor
 * is the last key that was examined. It refers to no state in the node, so it stays valid when rows
 * come and go, and on any other node. */
#pragma once

#include "core/proto/column.h"
#include "core/proto/listing_query.h"
#include "core/proto/rpc.h"

/* A cursor is the method and the key, in hex. */
#define LISTING_KEY_MAX (LISTING_CURSOR_MAX / 2 - 1)
/* A page ends at this size, which leaves room in the frame for the largest row. */
#define LISTING_PAGE_BYTES (FRAME_MAX / 4)

struct listing_page {
	struct listing_builder listing;
	struct listing_query query;
	/* If false, the client does not follow cursors, and the page has no limits by default. */
	bool has_query;
	uint32_t row_limit;
	uint8_t position[1 + LISTING_KEY_MAX]; /* the method, then the last key examined */
	size_t key_len;
};

/* Returns NULL, or an error message if the request's query is invalid. On success the caller must
 * free `listing`. */
const char *listing_page_init(struct listing_page *page, const struct rpc_request *request,
			      const struct column_view *view);
/* The last key examined, on this page or an earlier one. Empty at the start of the listing. */
struct bytes listing_page_key(const struct listing_page *page);
/* Returns true if the row with this key belongs on the page. The caller then adds it, unless a
 * filter rejects it. If the page is full, it ends before this row. */
bool listing_page_offer(struct listing_page *page, struct bytes key);
/* Pass over a row that a filter rejects. Unlike an offer, this does not end a full page. */
void listing_page_skip(struct listing_page *page, struct bytes key);
/* End the page early. The next one starts after the last key examined. */
void listing_page_end(struct listing_page *page);
bool listing_page_has_ended(const struct listing_page *page);

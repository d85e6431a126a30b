/* Page limits and cursors. */
#include "core/proto/listing_page.h"

#include <sodium.h>

#include "core/base/must.h"

/* Room for the column names and the RPC envelope. */
#define OVERHEAD_BYTES 4096u

static bool parse_cursor(struct listing_page *page, uint8_t method)
{
	const char *text = page->query.cursor;
	size_t len;

	if (sodium_hex2bin(page->position, sizeof(page->position), text, strlen(text), NULL, &len,
			   NULL) != 0 ||
	    len < 2 || page->position[0] != method)
		return false;
	page->key_len = len - 1;
	return true;
}

const char *listing_page_init(struct listing_page *page, const struct rpc_request *request,
			      const struct column_view *view)
{
	*page = (struct listing_page){.position = {request->method}, .row_limit = UINT32_MAX};
	enum err err = listing_query_decode(request->arguments, &page->query);
	const uint32_t limit = page->query.limit;

	if (err == ERR_VERSION)
		return "the node does not support this filter; it may run an older version";
	if (err != OK && err != ERR_NOT_FOUND)
		return "cannot decode the filters of the request";
	if (page->query.cursor[0] && !parse_cursor(page, request->method))
		return "invalid cursor: pass the one from the previous page of the same listing";
	page->has_query = err == OK;
	if (page->has_query)
		page->row_limit =
			limit && limit < JOB_LISTING_ROWS_MAX ? limit : JOB_LISTING_ROWS_MAX;
	listing_init(&page->listing, NULL, FRAME_MAX - OVERHEAD_BYTES);
	listing_set_view(&page->listing, view, request, page->has_query || !view->json_needs_query);
	page->listing.paged = page->has_query;
	return NULL;
}

struct bytes listing_page_key(const struct listing_page *page)
{
	return bytes_of(page->position + 1, page->key_len);
}

void listing_page_skip(struct listing_page *page, struct bytes key)
{
	must(key.len > 0 && key.len <= LISTING_KEY_MAX);
	memcpy(page->position + 1, key.data, key.len);
	page->key_len = key.len;
}

bool listing_page_offer(struct listing_page *page, struct bytes key)
{
	const struct listing_builder *listing = &page->listing;

	if (listing_page_has_ended(page) || bytes_cmp(key, listing_page_key(page)) <= 0)
		return false;
	if (listing->row_count >= page->row_limit ||
	    (page->has_query && listing->rows.len + listing->data_rows.len >= LISTING_PAGE_BYTES)) {
		listing_page_end(page);
		return false;
	}
	listing_page_skip(page, key);
	return true;
}

void listing_page_end(struct listing_page *page)
{
	must(page->key_len > 0);
	sodium_bin2hex(page->listing.next, sizeof(page->listing.next), page->position,
		       1 + page->key_len);
}

bool listing_page_has_ended(const struct listing_page *page)
{
	return page->listing.next[0] != '\0';
}

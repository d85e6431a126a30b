/* Collects and validates the records of one database response. */
#pragma once

#include "core/proto/fetch.h"
#include "sched/store/external/database.h"

/* The first paths of every request. PAGE_RECORD marks the start of each record. */
enum { PAGE_RECORD, PAGE_KEY, PAGE_VALUE, PAGE_MORE, PAGE_PATH_COUNT };

/* What a GET or LIST asked for. */
struct page_query {
	char first_key[DATABASE_KEY_MAX + 1], last_key[DATABASE_KEY_MAX + 1];
	uint32_t limit;
};

struct page_format {
	bool base64_keys;
	struct bytes key_prefix; /* the namespace, which is stripped */
};

struct page {
	struct database_record records[DATABASE_PAGE_MAX];
	uint32_t count;
	bool more;
	struct buffer decoded;
};

struct page_query page_query_make(const struct database_request *request);
/* Returns false unless the response is a valid answer to `query`. The records borrow from `page`
 * and `response`. Call page_fini in either case. */
bool page_decode(struct page *page, const struct page_query *query,
		 const struct page_format *format, const struct fetch_response *response);
void page_fini(struct page *page);

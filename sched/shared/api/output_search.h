/* Lists the workers that may have the output of an earlier attempt.
 *
 * A job's status names only the worker of each step's last attempt. That one is the first
 * candidate, and then come all connected workers, a page at a time. */
#pragma once

#include "core/base/id.h"
#include "core/proto/listing_query.h"

struct output_search {
	struct id *candidates; /* not tried yet */
	uint32_t candidate_count;
	uint32_t candidate_capacity;
	char cursor[LISTING_CURSOR_MAX + 1];
	bool has_more_pages;
	uint32_t in_flight;
	bool is_incomplete; /* a request failed for a reason that may pass */
};

enum search_step {
	SEARCH_PROBE, /* ask the worker */
	SEARCH_LIST,  /* request the page of RPC_WORKERS at `cursor` */
	SEARCH_WAIT,  /* for a response */
	SEARCH_EXHAUSTED,
};

/* Also starts again. `likely_worker` may be id_none. */
void output_search_start(struct output_search *search, struct id likely_worker);
void output_search_fini(struct output_search *search);
/* After SEARCH_PROBE or SEARCH_LIST, the caller owes one of the two calls below. */
enum search_step output_search_next(struct output_search *search, struct id *worker);
void output_search_handle_page(struct output_search *search, struct bytes listing);
void output_search_handle_failure(struct output_search *search, bool is_temporary);

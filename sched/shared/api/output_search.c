/* The candidates of a search for an attempt's worker. */
#include "sched/shared/api/output_search.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/api/workers.h"

static void add_candidate(struct output_search *search, struct id worker)
{
	if (id_is_none(worker))
		return;
	GROW(search->candidates, search->candidate_capacity, search->candidate_count + 1, 16);
	search->candidates[search->candidate_count++] = worker;
}

void output_search_start(struct output_search *search, struct id likely_worker)
{
	output_search_fini(search);
	search->has_more_pages = true;
	add_candidate(search, likely_worker);
}

void output_search_fini(struct output_search *search)
{
	free(search->candidates);
	*search = (struct output_search){0};
}

enum search_step output_search_next(struct output_search *search, struct id *worker)
{
	if (search->candidate_count > 0) {
		*worker = search->candidates[--search->candidate_count];
		search->in_flight++;
		return SEARCH_PROBE;
	}
	if (search->has_more_pages) {
		search->has_more_pages = false; /* until the page says otherwise */
		search->in_flight++;
		return SEARCH_LIST;
	}
	return search->in_flight > 0 ? SEARCH_WAIT : SEARCH_EXHAUSTED;
}

void output_search_handle_page(struct output_search *search, struct bytes listing)
{
	const struct bytes disconnected = bytes_str(worker_status_name(WORKER_STATUS_DISCONNECTED));
	AUTO_TABLE page = {0};

	must(search->in_flight > 0);
	search->in_flight--;
	if (table_decode(listing, &page) != OK)
		return;
	for (uint32_t row = 0; row < page.row_count; row++) {
		const struct bytes status =
			column_read(&page, row, &worker_columns[WORKER_STATUS]).text;

		if (!bytes_equal(status, disconnected))
			add_candidate(search,
				      column_read_id(&page, row, &worker_columns[WORKER_ID]));
	}
	search->has_more_pages = page.next.len > 0;
	snprintf(search->cursor, sizeof(search->cursor), "%.*s", BYTES_ARG(page.next));
}

void output_search_handle_failure(struct output_search *search, bool is_temporary)
{
	must(search->in_flight > 0);
	search->in_flight--;
	search->is_incomplete |= is_temporary;
}

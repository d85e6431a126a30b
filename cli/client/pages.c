/* Requests pages and joins them. */
#include "cli/client/pages.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/failover.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/api/job_columns.h"

#define DEFAULT_TIMEOUT_MS 10000
/* A row repeats parts of its record, and all records together fit in STATE_MAX. */
#define JOINED_MAX ((size_t)STATE_MAX * 4)

static int request_page(struct pages *pages, struct client *c, struct bytes *body)
{
	const bool has_begun = pages->query.cursor[0] != '\0';
	int64_t started_ms;
	AUTO_BUFFER arguments = BUFFER_INIT(pages->arguments.len + LISTING_QUERY_MAX);
	int code;

	pages->query.limit = pages->max_rows ? pages->max_rows - pages->row_count : 0;
	must_ok(listing_query_encode((uint8_t)pages->method, pages->arguments, &pages->query,
				     &arguments));
	/* Rows may have been printed, so a listing that has begun waits in any case. */
	do {
		started_ms = monotonic_ms();
		code = client_call(c, pages->method, id_none, buffer_bytes(&arguments),
				   pages->timeout_ms ? pages->timeout_ms : DEFAULT_TIMEOUT_MS,
				   body);
	} while (has_begun && client_is_retryable(code) && failover_wait(c, started_ms));
	if (has_begun && code == EXIT_OK)
		failover_end(c);
	return code;
}

int pages_next(struct pages *pages, struct client *c, struct table *page)
{
	struct bytes body;
	const int code = request_page(pages, c, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, page) != OK)
		return client_fail(c, EXIT_ERROR, "cannot decode the listing that the node sent");
	if (pages->needs_job_selections &&
	    !table_has_column(page, job_columns[JOB_COLUMN_OF_SELECTIONS].name)) {
		table_fini(page);
		c->error_kind = RPC_ERROR_UNSUPPORTED;
		return client_fail(c, EXIT_USAGE,
				   "the director runs an older version, which cannot list jobs by "
				   "their ids; use `witan job show` for each");
	}
	if (pages->member_filter)
		member_filter_apply(pages->member_filter, page);
	snprintf(pages->query.cursor, sizeof(pages->query.cursor), "%.*s", BYTES_ARG(page->next));
	pages->done = page->next.len == 0;
	pages->history_start_us = max_u64(pages->history_start_us, page->history_start_us);
	pages->forgotten_count += page->forgotten_count;
	const uint32_t wanted = pages->max_rows - pages->row_count;
	if (pages->max_rows && page->row_count >= wanted) {
		pages->has_more = !pages->done || page->row_count > wanted;
		pages->done = true;
		page->row_count = wanted;
	}
	pages->row_count += page->row_count;
	return EXIT_OK;
}

/* The first page sets the columns. Returns false if a later one has others. */
static bool join_page(struct listing_builder *joined, const struct table *page)
{
	const uint32_t first_data = page->column_count - page->data_column_count;
	const bool is_first = joined->column_count == 0;
	char name[NAME_MAX_LEN + 2];

	for (uint32_t i = 0; is_first && i < page->column_count; i++) {
		snprintf(name, sizeof(name), "%s%.*s",
			 page->wide_only[i]     ? "+"
			 : page->client_only[i] ? "."
						: "",
			 BYTES_ARG(page->names[i]));
		listing_add_column(joined, name, i >= first_data);
	}
	if (page->column_count != joined->column_count ||
	    page->data_column_count != joined->data_column_count)
		return false;
	for (size_t i = 0; i < (size_t)page->row_count * page->column_count; i++)
		listing_copy(joined, page->cells[i]);
	return true;
}

int pages_read_all(struct pages *pages, struct client *c, struct bytes *listing)
{
	static struct buffer encoded = {.limit = JOINED_MAX};
	struct listing_builder joined;
	struct table page;
	int code = EXIT_OK;

	listing_init(&joined, NULL, JOINED_MAX);
	joined.typed = true;
	while (code == EXIT_OK && !pages->done) {
		code = pages_next(pages, c, &page);
		if (code != EXIT_OK)
			break;
		if (!join_page(&joined, &page))
			code = client_fail(
				c, EXIT_ERROR,
				"the columns of the listing changed between pages; try again");
		table_fini(&page);
	}
	joined.history_start_us = pages->history_start_us;
	buffer_clear(&encoded);
	if (code == EXIT_OK && listing_encode(&joined, &encoded) != OK)
		code = client_fail(c, EXIT_ERROR,
				   "the listing is too large to hold in memory; filter it");
	listing_fini(&joined);
	*listing = buffer_bytes(&encoded);
	return code;
}

void pages_warn_of_history(uint64_t history_start_us, uint64_t since_us)
{
	if (since_us < history_start_us)
		print_warning(
			"jobs that ended before %s may have left the history; "
			"`witan usage` has their totals, and each worker's journal has their ends",
			text_time(history_start_us + SECOND_US - 1).s);
}

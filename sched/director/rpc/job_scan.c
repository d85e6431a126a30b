/* The cursor and the budget of a page of jobs. */
#include "sched/director/rpc/job_scan.h"

#include <string.h>

#include "sched/director/control/reply.h"
#include "sched/director/rpc/job_rows.h"

/* The cost of one page. It takes a few milliseconds, and covers a full history. */
#define PAGE_BUDGET 16384u

bool job_scan_begin(struct director *d, struct job_scan *scan, void *key, size_t key_size,
		    const struct reply_target *reply)
{
	const struct bytes cursor = listing_page_key(scan->page);

	if (cursor.len != 0 && cursor.len != key_size) {
		reply_refuse(d, reply, EXIT_USAGE, "invalid cursor: it has the wrong length");
		return false;
	}
	if (cursor.len > 0)
		memcpy(key, cursor.data, cursor.len);
	scan->key = bytes_of(key, key_size);
	return true;
}

bool job_scan_may_continue(struct job_scan *scan)
{
	if (!listing_page_has_ended(scan->page) && scan->filter.cost++ >= PAGE_BUDGET)
		listing_page_end(scan->page);
	return !listing_page_has_ended(scan->page);
}

void job_scan_offer(struct job_scan *scan, const struct job_view *view)
{
	if (!view)
		listing_page_skip(scan->page, scan->key);
	else if (listing_page_offer(scan->page, scan->key))
		job_rows_add(scan->filter.d, &scan->page->listing, view->entry, &view->job, NULL);
}

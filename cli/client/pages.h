/* Reads a listing page by page, following its cursors. */
#pragma once

#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "core/proto/listing_query.h"
#include "sched/shared/api/member_filter.h"

/* The caller sets the first group of fields and leaves the rest zero. */
struct pages {
	enum rpc_method method;
	struct bytes arguments;
	struct listing_query query;
	const struct member_filter *member_filter; /* for RPC_MEMBERS; may be NULL */
	uint32_t max_rows;                         /* 0 for all */
	/* UPGRADE_FROM(0.6.0): remove this. The request has members that its director ignores. */
	bool needs_job_selections;
	int timeout_ms; /* for each page; 0 for the default */

	uint32_t row_count;
	bool done;
	bool has_more;             /* stopped at max_rows before the end */
	uint64_t history_start_us; /* as in struct listing_cursor */
	uint64_t forgotten_count;  /* likewise, over all pages */
};

/* These return the exit code, with the client's `error` set on failure. After the first page, they
 * wait out a change of director. */

/* Read the next page, which may be empty. It borrows from the client until the next request, and
 * the caller frees it on success. */
MUST_USE int pages_next(struct pages *pages, struct client *c, struct table *page);
/* Read all pages into one encoded listing, which is valid until the next call. */
MUST_USE int pages_read_all(struct pages *pages, struct client *c, struct bytes *listing);
#define ADVICE_KEEP_ELEMENTS                                                                       \
	"the settings history_jobs and history_failed_jobs limit how many are kept"

/* After a listing of jobs from `since_us` on: warn if the history starts later. */
void pages_warn_of_history(uint64_t history_start_us, uint64_t since_us);

/* Decides what a download takes from a stage (download_stage.h), and what from the cluster. */
#pragma once

#include "cli/job/files/download_stage.h"
#include "sched/shared/api/files.h"

struct stage_delivery {
	struct download_stage *stage; /* closed if there is none */
	bool is_one_element;          /* the download is of `element_index`, and not merged */
	uint32_t element_index;
	bool is_only_staged;     /* the director no longer lists the current element */
	uint32_t position;       /* the archives before it are of elements that have been passed */
	uint32_t listed_count;   /* elements that the director has listed with archives */
	uint32_t restored_count; /* elements that only the stage has */
};

/* --- One archive --- */

enum staged_use {
	STAGED_UNUSED, /* the result is that of archive_fetch() */
	STAGED_WHOLE,
	STAGED_WITHOUT_UNCHANGED, /* the reader wanted those files, and the cluster lacks them too */
	STAGED_DAMAGED,           /* nothing was delivered, and there is no other copy */
};

/* Like archive_fetch(), but reads the stage or the cluster, whichever has what the reader wants. An error
 * in reading the stage is printed. */
int stage_delivery_fetch(const struct stage_delivery *s, struct archive_fetcher *fetcher,
			 struct results_reader *reader, struct archive_sink sink,
			 enum staged_use *use);

/* --- Elements that the director no longer lists --- */

/* Whether the download is of one element, and the stage has that. */
bool stage_delivery_has_element(const struct stage_delivery *s);
/* Turns the array's page, which has the same paths, into that element's. */
void stage_delivery_list_element(const struct stage_delivery *s, struct results_page *page);

/* Call until it fails before each element that the director lists, and with UINT32_MAX after the last.
 * Fills `page` with the next element before `index` that only the stage has. */
bool stage_delivery_restore_before(struct stage_delivery *s, uint32_t index,
				   struct results_page *page);

/* The elements without archives in the director's pages. */
struct absent_elements {
	uint32_t not_run, released, forgotten;
};

/* Takes the restored elements out of `absent`. Prints its error, and returns the exit code. */
int stage_delivery_discount_restored(const struct stage_delivery *s, struct client *c,
				     struct absent_elements *absent);

/* --- The end of a merged download --- */

/* Whether elements that are absent may be in the stage all the same. If so, it tells the user. */
bool stage_delivery_report_unlisted(const struct stage_delivery *s);

/* Why a results directory lacks something of an element, and what the user can do about it. */
#pragma once

#include "cli/job/sweep/results_index.h"

enum results_gap {
	GAP_NONE,
	GAP_NEVER_SAVED,    /* the attempt left no archive */
	GAP_CANCELLED,      /* likewise, and `job rerun` leaves the element out */
	GAP_REMOVED,        /* its worker no longer has its files */
	GAP_OUTPUT_REMOVED, /* only its output */
	GAP_FORGOTTEN,      /* it has left the history */
	GAP_UNREACHABLE,
	GAP_WORKER_GONE, /* removed from the cluster, or lost with the attempt */
	GAP_HELD_BACK,   /* the job ended before it could run again */
	GAP_CUT,         /* its worker has dropped a part of its output */
	GAP_OTHER,       /* the reason has been printed */
	GAP_COUNT,
};

/* Start with all other members zero. */
struct results_gaps {
	bool is_cancelled;      /* the job, so it cannot run again */
	bool may_lack_versions; /* in some element */
	uint32_t total;
	uint32_t lacking_path; /* those without a gap that left no file for a --download path */
	uint32_t first_lacking_index;
	uint32_t counts[GAP_COUNT];
	uint32_t first_index[GAP_COUNT];
};

static inline enum results_gap results_gap_of_stored(const struct results_entry *entry)
{
	if (entry->saved_nothing)
		return GAP_NEVER_SAVED;
	return entry->is_cut ? GAP_CUT : GAP_NONE;
}

/* Call for each element, in index order. */
void results_gaps_add(struct results_gaps *gaps, const struct results_entry *entry,
		      enum results_gap gap);
/* Prints a line for each cause, and returns the exit code. */
int results_gaps_report(const struct results_gaps *gaps, struct id job, const char *directory);

/* Reads one result archive from its worker or a copy, through outages and moves. */
#pragma once

#include "cli/client/prefetch.h"
#include "core/base/id_map.h"
#include "sched/shared/job/records/result_sources.h"

#define ARCHIVE_WINDOW 8u

struct results_reader;

struct archive_sink {
	/* Gets the entries that the reader has just taken. Returns false to end the fetch. */
	bool (*deliver)(void *context, const struct results_reader *reader, struct bytes entries);
	void *context;
};

/* For many archives, one after another. The client must catch interrupts. */
struct archive_fetcher {
	struct client *c;
	struct id_map unreachable; /* workers not to wait for again */
	/* Why the last fetch has failed. */
	bool was_not_found;
	bool was_skipped; /* its worker is among the unreachable */

	struct archive_sink sink;
	struct retry retry; /* starts anew after progress */
	struct buffer arguments;
	/* Outstanding reads, by chunk number. A response waits here for those before it. The last is
	 * for a request outside the window, such as that for checksums. */
	struct {
		uint64_t request_id;
		struct buffer response;
	} reads[ARCHIVE_WINDOW + 1];
};

void archive_fetcher_init(struct archive_fetcher *f, struct client *c);
void archive_fetcher_fini(struct archive_fetcher *f);
bool archive_fetcher_is_unreachable(const struct archive_fetcher *f, struct id worker);
void archive_fetcher_forget_unreachable(struct archive_fetcher *f);

/* Returns the exit code, with the message in the client's `error`. That is empty if the sink has ended
 * the fetch. */
int archive_fetch(struct archive_fetcher *f, struct results_reader *reader,
		  struct archive_sink sink);
/* Prefetches the archive's first block, which is all of a small one. */
void archive_prefetch(const struct archive_fetcher *f, struct prefetch *prefetch,
		      const struct result_source *source);
/* The same for a job's list of archives, and then for each of them. */
void archive_prefetch_job(struct archive_fetcher *f, struct prefetch *prefetch, struct id job);

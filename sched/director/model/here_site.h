/* The workers that have refused the jobs of one site (sched/shared/proto/exec/here.h), because they cannot run
 * them in that directory as that user. It lasts while such jobs do, and a new director learns it again. */
#pragma once

#include <sys/queue.h>

#include "sched/director/model/worker_table.h"

struct here_refusal {
	struct id worker;
	uint64_t worker_boot; /* a restarted agent is tried again */
	uint64_t stamp_us;
	bool is_old; /* the worker may have been repaired since */
};

struct here_site {
	LIST_ENTRY(here_site) link;
	uint64_t key;
	uint32_t ref_count;
	struct here_refusal *refusals; /* at most one for each worker, in the order of their ids */
	uint32_t count, capacity;
};

/* Starts as zero. */
struct here_sites {
	void *tree; /* for tsearch */
	LIST_HEAD(, here_site) list;
};

enum heeded_refusals { HEED_NO_REFUSAL, HEED_RECENT_REFUSALS, HEED_ALL_REFUSALS };

/* Find or create it. For the key 0, which is that of other jobs, returns NULL. */
struct here_site *here_site_ref(struct here_sites *sites, uint64_t key);
/* `site` may be NULL here and in the next two. */
void here_site_unref(struct here_sites *sites, struct here_site *site);
bool here_site_was_refused_by(const struct here_site *site, const struct worker_entry *worker,
			      enum heeded_refusals heeded);
/* The worker is being tried again. */
void here_site_forget_if_old(struct here_site *site, struct id worker);
void here_site_add_refusal(struct here_site *site, const struct worker_entry *worker,
			   uint64_t stamp_us);
void here_site_forget_before(struct here_site *site, uint64_t stamp_us);
/* Mark the refusals before `stamp_us` as old. Returns whether any was, or still is, recent. */
bool here_sites_age(struct here_sites *sites, uint64_t stamp_us);

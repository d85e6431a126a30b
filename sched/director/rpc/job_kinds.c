/* The KINDS cell of the worker listing. */
#include "sched/director/rpc/job_kinds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/cells.h"

struct kind {
	char name[JOB_KIND_MAX + 1];
};

static int compare_kinds(const void *a, const void *b)
{
	return strcmp(((const struct kind *)a)->name, ((const struct kind *)b)->name);
}

static void add_counts(struct listing_builder *listing, struct kind *kinds, uint32_t count)
{
	char item[JOB_KIND_MAX + 16];
	struct buffer text;

	qsort(kinds, count, sizeof(*kinds), compare_kinds);
	buffer_init(&text, FRAME_MAX);
	for (uint32_t first = 0, end = 0; first < count; first = end) {
		while (end < count && compare_kinds(&kinds[first], &kinds[end]) == 0)
			end++;
		snprintf(item, sizeof(item), "%s=%u", kinds[first].name, end - first);
		rpc_text_append(&text, ",", bytes_str(item));
	}
	listing_bytes(listing, buffer_bytes(&text));
	buffer_fini(&text);
}

void job_kinds_add_cell(const struct director *d, struct listing_builder *listing,
			const struct worker_entry *worker)
{
	struct kind *kinds = NULL;
	uint32_t count = 0, capacity = 0;
	struct job job;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (entry->preassigned || txn_read_job(d, entry, &job) != OK || !job.spec.kind[0])
			continue;
		GROW(kinds, capacity, count + 1, 16);
		memcpy(kinds[count++].name, job.spec.kind, sizeof(job.spec.kind));
	}
	if (count > 0)
		add_counts(listing, kinds, count);
	else
		listing_nil(listing);
	free(kinds);
}

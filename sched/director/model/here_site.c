/* Keeps each site's refusals in a sorted array. */
#include "sched/director/model/here_site.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"

static int compare_sites(const void *a, const void *b)
{
	const struct here_site *x = a, *y = b;

	return (x->key > y->key) - (x->key < y->key);
}

struct here_site *here_site_ref(struct here_sites *sites, uint64_t key)
{
	if (key == 0)
		return NULL;
	struct here_site **found =
		tfind(&(struct here_site){.key = key}, &sites->tree, compare_sites);
	struct here_site *site = found ? *found : must_calloc(1, sizeof(*site));

	site->key = key;
	if (site->ref_count++ == 0)
		LIST_INSERT_HEAD(&sites->list, site, link);
	must(tsearch(site, &sites->tree, compare_sites) != NULL);
	return site;
}

void here_site_unref(struct here_sites *sites, struct here_site *site)
{
	if (!site || --site->ref_count > 0)
		return;
	tdelete(site, &sites->tree, compare_sites);
	LIST_REMOVE(site, link);
	free(site->refusals);
	free(site);
}

static int compare_refusals(const void *a, const void *b)
{
	const struct here_refusal *x = a, *y = b;

	return id_cmp(x->worker, y->worker);
}

static struct here_refusal *find_refusal(const struct here_site *site, struct id worker)
{
	if (!site || site->count == 0)
		return NULL;
	return bsearch(&(struct here_refusal){.worker = worker}, site->refusals, site->count,
		       sizeof(*site->refusals), compare_refusals);
}

bool here_site_was_refused_by(const struct here_site *site, const struct worker_entry *worker,
			      enum heeded_refusals heeded)
{
	const struct here_refusal *refusal = find_refusal(site, worker->id);

	if (!refusal || refusal->worker_boot != worker->boot)
		return false;
	return heeded >= (refusal->is_old ? HEED_ALL_REFUSALS : HEED_RECENT_REFUSALS);
}

void here_site_forget_if_old(struct here_site *site, struct id worker)
{
	struct here_refusal *refusal = find_refusal(site, worker);

	if (!refusal || !refusal->is_old)
		return;
	site->count--;
	memmove(refusal, refusal + 1,
		(size_t)(site->refusals + site->count - refusal) * sizeof(*refusal));
}

void here_site_add_refusal(struct here_site *site, const struct worker_entry *worker,
			   uint64_t stamp_us)
{
	const struct here_refusal refusal = {
		.worker = worker->id, .worker_boot = worker->boot, .stamp_us = stamp_us};
	struct here_refusal *earlier = find_refusal(site, worker->id);

	if (earlier) {
		*earlier = refusal;
		return;
	}
	GROW(site->refusals, site->capacity, site->count + 1, 4);
	site->refusals[site->count++] = refusal;
	qsort(site->refusals, site->count, sizeof(*site->refusals), compare_refusals);
}

void here_site_forget_before(struct here_site *site, uint64_t stamp_us)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < site->count; i++)
		if (site->refusals[i].stamp_us >= stamp_us)
			site->refusals[kept++] = site->refusals[i];
	site->count = kept;
}

bool here_sites_age(struct here_sites *sites, uint64_t stamp_us)
{
	bool had_recent = false;
	struct here_site *site;

	LIST_FOREACH (site, &sites->list, link) {
		for (uint32_t i = 0; i < site->count; i++) {
			struct here_refusal *refusal = &site->refusals[i];

			had_recent |= !refusal->is_old;
			refusal->is_old |= refusal->stamp_us < stamp_us;
		}
	}
	return had_recent;
}

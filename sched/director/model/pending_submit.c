/* The list of uncommitted submissions and its index by idempotency key. */
#include "sched/director/model/pending_submit.h"

#include <search.h>
#include <string.h>

#include "core/base/must.h"

static int compare_keys(const void *a, const void *b)
{
	return strcmp(((const struct pending_submit *)a)->key,
		      ((const struct pending_submit *)b)->key);
}

void pending_submits_init(struct pending_submits *submits)
{
	*submits = (struct pending_submits){0};
	TAILQ_INIT(&submits->list);
}

void pending_submits_add(struct pending_submits *submits, struct pending_submit *submit)
{
	struct pending_submit **added =
		submit->key[0] ? tsearch(submit, &submits->by_key, compare_keys) : &submit;

	must(added && *added == submit);
	TAILQ_INSERT_TAIL(&submits->list, submit, link);
	submits->count++;
	submits->bytes += submit->record.len;
}

void pending_submits_remove(struct pending_submits *submits, struct pending_submit *submit)
{
	must(submits->count > 0);
	must(submits->bytes >= submit->record.len);
	if (submit->key[0])
		tdelete(submit, &submits->by_key, compare_keys);
	TAILQ_REMOVE(&submits->list, submit, link);
	submits->count--;
	submits->bytes -= submit->record.len;
}

bool pending_submits_has_key(const struct pending_submits *submits, const char *key)
{
	struct pending_submit probe;

	must(strlen(key) < sizeof(probe.key));
	memcpy(probe.key, key, strlen(key) + 1);
	return tfind(&probe, &submits->by_key, compare_keys) != NULL;
}

/* A fixed table of joins in progress. An expired entry is free. */
#include "gossip/admission.h"

#include <stdlib.h>

#include "core/base/must.h"

void join_admission_fini(struct admission *admission)
{
	free(admission->joins);
}

static struct admitted_join *find_join(const struct admission *admission, struct id id)
{
	for (uint32_t i = 0; admission->joins != NULL && i < ADMITTED_JOINS_MAX; i++)
		if (id_equal(admission->joins[i].id, id))
			return &admission->joins[i];
	return NULL;
}

static struct admitted_join *find_free_place(struct admission *admission, uint64_t now_us)
{
	if (admission->joins == NULL)
		admission->joins = must_calloc(ADMITTED_JOINS_MAX, sizeof(*admission->joins));
	for (uint32_t i = 0; i < ADMITTED_JOINS_MAX; i++)
		if (admission->joins[i].expires_us <= now_us)
			return &admission->joins[i];
	return NULL;
}

bool join_admission_admit(struct admission *admission, struct id id, uint64_t now_us,
			  uint64_t expires_us)
{
	struct admitted_join *join = find_join(admission, id);

	if (join == NULL)
		join = find_free_place(admission, now_us);
	if (join == NULL)
		return false;
	if (join->expires_us <= now_us)
		*join = (struct admitted_join){.id = id, .expires_us = expires_us};
	return true;
}

void join_admission_record_last_part(struct admission *admission, struct id id)
{
	struct admitted_join *join = find_join(admission, id);

	if (join != NULL)
		join->has_last_part = true;
}

void join_admission_record_node_info(struct admission *admission, struct id id)
{
	struct admitted_join *join = find_join(admission, id);

	if (join != NULL && join->has_last_part)
		join->expires_us = 0;
}

/* Finds shared names by sorting the alive members. */
#include "gossip/duplicate_names.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/machine/log_event.h"

/* For each call, so that the first sync with a large cluster stays short. */
#define WARNINGS_MAX 10u

struct name_use {
	const char *name;
	struct addr addr;
	bool is_new;
};

static int name_use_cmp(const void *a, const void *b)
{
	const struct name_use *x = a, *y = b;
	const int order = strcmp(x->name, y->name);

	return order != 0 ? order : addr_cmp(x->addr, y->addr);
}

/* `uses` have the same name, and are sorted by address. Returns whether it warned. */
static bool warn_if_shared(const struct name_use *uses, uint32_t count, struct outbox *outbox)
{
	const struct name_use *first = &uses[0], *last = &uses[count - 1];
	bool has_new = false;

	for (uint32_t i = 0; i < count; i++)
		has_new |= uses[i].is_new;
	if (!has_new || addr_ip_equal(first->addr, last->addr))
		return false;
	outbox_log_event(outbox, LOG_LEVEL_WARN, LOG_EVENT_DUPLICATE_NAME,
			 (struct log_subject){.name = first->name},
			 "member name is not unique: name=%s members=%u addr=%s other=%s; give "
			 "each machine its own host name or `name` setting",
			 first->name, (unsigned)count, addr_text(first->addr).s,
			 addr_text(last->addr).s);
	return true;
}

void duplicate_names_warn(const struct member_table *table, uint64_t since_us,
			  struct outbox *outbox)
{
	struct name_use *uses = must_malloc((table->live.count + 1) * sizeof(*uses));
	uint32_t count = 0, warnings = 0, start = 0;

	for (uint32_t slot = 0; slot < table->slot_count; slot++) {
		const struct member *member = &table->entries[slot];

		if (member->info != NULL && member->state == MEMBER_ALIVE)
			uses[count++] = (struct name_use){member->info->text, member->info->addr,
							  member->since_us >= since_us};
	}
	qsort(uses, count, sizeof(*uses), name_use_cmp);
	while (start < count && warnings < WARNINGS_MAX) {
		uint32_t end = start + 1;

		while (end < count && strcmp(uses[end].name, uses[start].name) == 0)
			end++;
		warnings += warn_if_shared(&uses[start], end - start, outbox);
		start = end;
	}
	free(uses);
}

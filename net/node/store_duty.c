/* Answers from the store's description of its members, which include the workers that vote. */
#include "net/node/store_duty.h"

#include "net/node/internal.h"
#include "sched/store/store.h"

enum store_duty store_duty_of(void *context, struct id node)
{
	const struct node *n = context;
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	for (uint32_t i = 0; i < store.member_count; i++) {
		const struct store_member *member = &store.members[i];

		if (!id_equal(member->node, node))
			continue;
		if (member->votes && member->healthy && store.quorum.tolerance == 0)
			return DUTY_NEEDED;
		return DUTY_SPARE;
	}
	return DUTY_NONE;
}

bool store_duty_is_scheduler(void *context, struct id node)
{
	const struct node *n = context;
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	for (uint32_t i = 0; i < store.member_count; i++)
		if (id_equal(store.members[i].node, node))
			return store.members[i].is_scheduler;
	return false;
}

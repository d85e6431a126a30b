/* store_status and store_describe on the embedded back end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/unit/sched/settled.h"

static void only_leader_knows_progress_of_other_members(void **state)
{
	struct world *w = settled_at(21, 3, 3, 0);

	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		struct embedded_store *node = w->node[i].store;
		struct store_status status = store_status(embedded_as_store(node));
		struct store_description description;

		store_describe(embedded_as_store(node), w->now, &description);
		assert_int_equal(status.state, STORE_COUPLED);
		assert_int_equal(status.stats.applied, node->applied);
		assert_true(id_equal(description.director, w->node[0].store->cfg.self));
		assert_false(description.is_last_replica);
		assert_int_equal(description.member_count, 3);
		for (uint32_t j = 0; j < description.member_count; j++) {
			const struct store_member *member = &description.members[j];
			bool known = i == 0 || id_equal(member->node, node->cfg.self);

			assert_true(member->votes);
			assert_int_equal(member->has_position, known);
			assert_int_equal(member->has_contact, known);
		}
	}
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_leader_knows_progress_of_other_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

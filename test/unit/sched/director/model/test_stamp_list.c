/* Lists of queued jobs stay in order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/stamp_list.h"

static void first_node_is_always_the_oldest(void **state)
{
	enum { COUNT = 64 };
	struct queue_node nodes[COUNT] = {0};
	struct stamp_list list = TAILQ_HEAD_INITIALIZER(list);
	struct rng rng;

	(void)state;
	rng_init(&rng, 3);
	for (uint32_t round = 0; round < 20000; round++) {
		const uint64_t i = rng_below(&rng, COUNT);
		const struct queue_node *oldest = NULL;

		if (nodes[i].linked)
			stamp_list_remove(&list, &nodes[i]);
		else
			stamp_list_insert(&list, &nodes[i], rng_below(&rng, 1000) * COUNT + i);
		for (const struct queue_node *node = nodes; node < nodes + COUNT; node++)
			if (node->linked && (!oldest || node->stamp < oldest->stamp))
				oldest = node;
		assert_ptr_equal(TAILQ_FIRST(&list), oldest);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(first_node_is_always_the_oldest)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A worker that belongs to a store which is gone does not keep the new store from having a witness. */
#include "test/unit/sched/settled.h"

#define SECOND (1000 * MS)

enum { FOREIGN = 2, OTHER = 3 };

static struct id gone_store(void *context)
{
	(void)context;
	return (struct id){.b = {9, 9}};
}

static void a_worker_that_refuses_to_witness_is_passed_over(void **state)
{
	struct world *w = open_world(1, 4, 2, 0);

	(void)state;
	start_all(w);
	w->node[FOREIGN].store->cfg.host.followed_store = gone_store;
	world_run(w, 10 * SECOND);
	assert_true(embedded_is_empty(w->node[FOREIGN].store));
	assert_true(votes(w, OTHER));
	end(w);
}

static void a_worker_that_changes_stores_becomes_the_witness(void **state)
{
	struct world *w = open_world(1, 3, 2, 0);

	(void)state;
	start_all(w);
	w->node[FOREIGN].store->cfg.host.followed_store = gone_store;
	world_run(w, 5 * SECOND);
	w->node[FOREIGN].store->cfg.host.followed_store = NULL;
	world_run(w, 10 * SECOND);
	assert_true(votes(w, FOREIGN));
	end(w);
}

/* Both schedulers are reinstalled, and the witness keeps its replica. */
static struct world *with_an_old_witness(uint32_t count)
{
	struct world *w = settled_at(1, count, 2, 0);

	assert_true(votes(w, FOREIGN));
	w->apart = true;
	for (uint32_t i = 0; i < FOREIGN; i++) {
		world_wipe(w, i);
		for (uint32_t n = 0; n < FILES_MAX; n++)
			shelf_clear(&w->node[i].shelf.file[n]);
	}
	start_all(w);
	world_run(w, 10 * SECOND);
	assert_false(embedded_sees_split_brain(w->node[server(w)].store));
	return w;
}

static void the_witness_of_an_old_store_is_passed_over(void **state)
{
	struct world *w = with_an_old_witness(4);

	(void)state;
	assert_true(votes(w, OTHER));
	world_close(w);
}

static void a_store_that_only_a_witness_has_can_be_retired(void **state)
{
	struct world *w = with_an_old_witness(3);
	const struct id_text old = id_text(w->node[FOREIGN].store->wal.store);
	const char *const names[] = {old.s, NULL};

	(void)state;
	world_call(w, server(w), RPC_RETIRE, false, 0, names);
	world_run(w, 3 * SECOND);
	assert_int_equal(w->told.code, EXIT_OK);
	world_call(w, server(w), RPC_RETIRE, true, w->told.facts, names);
	world_run(w, 20 * SECOND);
	assert_true(votes(w, FOREIGN));
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_worker_that_refuses_to_witness_is_passed_over),
		cmocka_unit_test(a_worker_that_changes_stores_becomes_the_witness),
		cmocka_unit_test(the_witness_of_an_old_store_is_passed_over),
		cmocka_unit_test(a_store_that_only_a_witness_has_can_be_retired),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

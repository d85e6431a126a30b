/* The director's entries of the problem list follow the state of its workers and its queue. */
#include "sched/shared/api/problem.h"
#include "test/unit/sched/director_trace.h"

/* `expected` has the kinds in the list's order, each followed by a space. */
static void expect_problems(struct world *w, const char *expected)
{
	AUTO_PROBLEMS list = {0};
	char kinds[256] = "";

	director_list_problems(w->director[w->leader], &list);
	problem_list_finish(&list);
	for (uint32_t i = 0; i < list.count; i++)
		text_append(kinds, sizeof(kinds), "%s ",
			    problem_describe(list.items[i].kind)->name);
	assert_string_equal(kinds, expected);
}

static struct worker_entry *entry_of(struct world *w, const char *name)
{
	return worker_table_find(&w->director[w->leader]->workers,
				 w->worker[worker_index(name)].id);
}

static void set_gossip(struct world *w, const char *name, enum member_state state,
		       const char *version)
{
	struct worker_entry *worker = entry_of(w, name);
	struct node_info info = {.id = worker->id, .roles = ROLE_WORKER};

	snprintf(info.name, sizeof(info.name), "%s", name);
	snprintf(info.version, sizeof(info.version), "%s", version);
	(void)worker_entry_update_member(worker, state, &info);
}

static void only_unplanned_absence_is_a_problem(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	set_gossip(w, "w1", MEMBER_ALIVE, WITAN_VERSION);
	expect_problems(w, "");
	disconnect(w, "w1");
	expect_problems(w, "worker-disconnected ");
	set_gossip(w, "w1", MEMBER_DEAD, WITAN_VERSION);
	expect_problems(w, "worker-down ");
	set_gossip(w, "w1", MEMBER_LEFT, WITAN_VERSION);
	expect_problems(w, "worker-absent ");
	worker_admin_disable(&entry_of(w, "w1")->admin);
	expect_problems(w, "");
}

static void expect_detail(struct world *w, const char *part)
{
	AUTO_PROBLEMS list = {0};

	director_list_problems(w->director[w->leader], &list);
	problem_list_finish(&list);
	assert_int_equal(list.count, 1);
	if (!strstr(list.items[0].detail, part))
		fail_msg("%s", list.items[0].detail);
}

static void held_level_names_the_worker_that_holds_it(void **state)
{
	struct world *w = *state = world_open(100);
	struct director_config config = w->director[w->leader]->config;

	config.schema_version = w->worker[0].schema_version = SCHEMA_LATEST + 1;
	director_close(w->director[w->leader]);
	w->director[w->leader] = director_open(&config, w->kv);
	world_lead(w, w->leader);
	connect_worker(w, "w1");
	set_gossip(w, "w1", MEMBER_ALIVE, WITAN_VERSION);
	expect_detail(w, "max_state_level");
	entry_of(w, "w1")->schema_version = schema_version_read(w->director[w->leader]->map);
	expect_detail(w, "1 worker(s), such as w1");
}

static void states_that_do_not_end_are_overdue(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	set_gossip(w, "w1", MEMBER_ALIVE, WITAN_VERSION);
	struct worker_entry *worker = entry_of(w, "w1");

	worker->session = WORKER_SESSION_UNCONFIRMED;
	expect_problems(w, "overdue ");
	worker->session = WORKER_SESSION_RECONCILED;
	worker->reboot.state = REBOOT_DRAINING;
	memcpy(worker->reboot.machine_boot, worker->machine_boot, sizeof(worker->machine_boot));
	expect_problems(w, "");
	worker->sole_results.uncopied_until_us = UINT64_MAX;
	expect_problems(w, "overdue ");
}

static void incompatible_worker_is_a_problem(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	set_gossip(w, "w1", MEMBER_ALIVE, WITAN_VERSION);
	worker_table_set_config_mismatch(&w->director[w->leader]->workers, entry_of(w, "w1"),
					 "lease_s");
	expect_problems(w, "worker-incompatible ");
}

static void queue_is_a_problem_only_without_a_usable_worker(void **state)
{
	struct world *w = empty_world(state);

	for (int i = 0; i < TRACE_JOBS; i++)
		submit_job(w, (struct wanted){0});
	expect_problems(w, "no-worker ");
	connect_worker(w, "w1");
	set_gossip(w, "w1", MEMBER_ALIVE, WITAN_VERSION);
	advance(w, SECOND);
	assert_true(director_stats(w->director[w->leader]).queued > 0);
	expect_problems(w, "");
}

static void nearly_full_queue_is_a_problem_until_it_has_room(void **state)
{
	struct world *w = empty_world(state);
	struct director *d = w->director[w->leader];

	submit_job(w, (struct wanted){0});
	d->config.jobs_max = 1;
	expect_problems(w, "state-full no-worker ");
	d->config.jobs_max = 2;
	expect_problems(w, "no-worker ");
	d->config.state_max = kv_size(d->map);
	expect_problems(w, "state-full no-worker ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(only_unplanned_absence_is_a_problem),
		trace_test(held_level_names_the_worker_that_holds_it),
		trace_test(states_that_do_not_end_are_overdue),
		trace_test(incompatible_worker_is_a_problem),
		trace_test(queue_is_a_problem_only_without_a_usable_worker),
		trace_test(nearly_full_queue_is_a_problem_until_it_has_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

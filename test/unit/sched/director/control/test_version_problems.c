/* A live node that is older than the oldest peer is a problem of its own, from the first check on. */
#include "core/proto/release.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/problem.h"
#include "test/unit/sched/director_trace.h"

#define TOO_OLD "0.5.0"

static void gossip(struct world *w, uint8_t roles, enum member_state state, const char *version)
{
	struct node_info info = {.id = w->worker[0].id, .roles = roles, .name = "w1"};

	snprintf(info.version, sizeof(info.version), "%s", version);
	for (int i = 0; i < DIRECTORS; i++)
		world_tell(w, i,
			   &(struct notification){.kind = NOTIFY_MEMBER,
						  .member = {VIEW_ALL, state, &info}});
	world_pump(w);
}

static struct problem_list first_check(const struct world *w, int director)
{
	struct problem_list list = {0};

	director_list_problems(w->director[director], &list);
	problem_list_finish(&list);
	problem_list_keep_starts(&list, &(struct problem_list){0}, w->now_us, w->wall_us);
	return list;
}

static void expect_old_node(const struct world *w, int director)
{
	AUTO_PROBLEMS list = first_check(w, director);

	assert_int_equal(list.count, 1);
	const struct problem *problem = &list.items[0];

	assert_int_equal(problem->kind, PROBLEM_UPGRADE_UNFINISHED);
	assert_string_equal(problem->subject, "w1");
	assert_true(id_equal(problem->node, w->worker[0].id));
	assert_non_null(strstr(problem->detail, TOO_OLD));
	assert_non_null(strstr(problem->remedy, "upgrade"));
	assert_int_equal(problem->due_us, w->now_us);
}

static void every_scheduler_lists_an_old_node_of_any_role(void **state)
{
	const uint8_t roles[] = {ROLE_WORKER, ROLE_SCHEDULER, ROLE_MEMBER};
	struct world *w = empty_world(state);

	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++) {
		gossip(w, roles[i], MEMBER_ALIVE, TOO_OLD);
		expect_old_node(w, w->leader);
		expect_old_node(w, !w->leader);
	}
}

static void old_worker_is_not_also_listed_as_disconnected(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	disconnect(w, "w1");
	gossip(w, ROLE_WORKER, MEMBER_ALIVE, TOO_OLD);
	expect_old_node(w, w->leader);
}

static void old_node_that_has_left_is_no_problem(void **state)
{
	struct world *w = empty_world(state);

	gossip(w, ROLE_MEMBER, MEMBER_ALIVE, TOO_OLD);
	gossip(w, ROLE_MEMBER, MEMBER_LEFT, TOO_OLD);
	AUTO_PROBLEMS list = first_check(w, w->leader);

	assert_int_equal(list.count, 0);
}

static void previous_release_is_listed_only_after_a_delay(void **state)
{
	struct world *w = empty_world(state);

	gossip(w, ROLE_WORKER, MEMBER_ALIVE, RELEASE_OLDEST_PEER);
	AUTO_PROBLEMS list = first_check(w, w->leader);

	assert_int_equal(list.count, 1);
	assert_string_equal(list.items[0].subject, PROBLEM_SUBJECT_CLUSTER);
	assert_true(list.items[0].due_us > w->now_us);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(every_scheduler_lists_an_old_node_of_any_role),
		trace_test(old_worker_is_not_also_listed_as_disconnected),
		trace_test(old_node_that_has_left_is_no_problem),
		trace_test(previous_release_is_listed_only_after_a_delay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a new director knows of a scheduler that is down. */
#include "sched/director/control/context.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/shared/api/sole_files.h"
#include "sched/shared/api/workers.h"
#include "test/unit/sched/director_talk.h"

#define KEEP_US (UINT64_C(200) * SECOND)

static void report_scheduler(struct world *w, enum member_state state)
{
	const struct node_info info = {.id = world_id(0x77), .roles = ROLE_SCHEDULER, .name = "s"};

	world_tell(w, w->leader,
		   &(struct notification){
			   .kind = NOTIFY_MEMBER,
			   .member = {.view = VIEW_ALL, .state = state, .info = &info}});
	world_pass(w, SECOND);
}

static bool is_awaited(const struct world *w)
{
	return scheduler_records_any_down(w->director[w->leader]);
}

/* Only the first director has heard of the scheduler. */
static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.output_keep_s = KEEP_US / SECOND;
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	world_pass(w, 10 * SECOND);
	scheduler_records_enable(w->director[0]);
	report_scheduler(w, MEMBER_ALIVE);
	assert_false(is_awaited(w));
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void new_director_waits_for_the_rest_of_the_keeping_time(void **state)
{
	struct world *w = *state;

	report_scheduler(w, MEMBER_DEAD);
	world_pass(w, KEEP_US / 2);
	world_lead(w, 1);
	world_pass(w, KEEP_US / 4);
	assert_true(is_awaited(w));
	world_pass(w, KEEP_US / 2);
	assert_false(is_awaited(w));
}

static void return_restarts_the_keeping_time(void **state)
{
	struct world *w = *state;

	report_scheduler(w, MEMBER_DEAD);
	world_pass(w, KEEP_US / 2);
	report_scheduler(w, MEMBER_ALIVE);
	world_lead(w, 1);
	world_pass(w, KEEP_US * 3 / 4);
	assert_true(is_awaited(w));
}

static bool find_missing_file(void *context, const struct sole_file_search *search)
{
	(void)context;
	search->visit(search->context, &(struct file_user){.kind = STATE_SERVICE}, false);
	return true;
}

static void record_stays_while_a_needed_file_is_missing(void **state)
{
	struct world *w = *state;

	w->director[0]->config.find_sole_files = find_missing_file;
	report_scheduler(w, MEMBER_DEAD);
	world_pass(w, 3 * KEEP_US);
	assert_true(is_awaited(w));
	w->director[0]->config.find_sole_files = NULL;
	world_pass(w, 20 * SECOND);
	assert_false(is_awaited(w));
}

static void removal_by_name_ends_the_wait(void **state)
{
	struct world *w = *state;
	const struct worker_admin_request request = {.action = WORKER_ACTION_REMOVE, .node = "s"};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	world_lead(w, 1);
	world_pass(w, LEASE_OVER_US);
	assert_true(is_awaited(w));
	(void)ask(w, RPC_WORKER_ADMIN, 0, worker_admin_request_encode(&request, &body), &body);
	world_pass(w, SECOND);
	assert_false(is_awaited(w));
	assert_false(state_find(w->kv, state_key_scheduler(world_id(0x77)), &(struct bytes){0}));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(new_director_waits_for_the_rest_of_the_keeping_time),
		TEST(return_restarts_the_keeping_time),
		TEST(record_stays_while_a_needed_file_is_missing),
		TEST(removal_by_name_ends_the_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A multi-node job with on_lost = fail is queued again only if none of its tasks can have run. */
#include "test/unit/sched/director_trace.h"

static struct world *world_with_two_tasks(void **state)
{
	struct world *w = empty_world(state);
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .nodes = 2, .on_lost = ON_LOST_FAIL}};
	struct buffer body;

	for (int i = 0; i < 2; i++) {
		world_member(w, i, MEMBER_ALIVE);
		world_connect(w, i);
	}
	buffer_init(&body, FRAME_MAX);
	const enum err err = submit_request_encode(&request, &body);

	trace.job[trace.job_count++] = submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &body));
	return w;
}

/* Returns the job's state once it has waited for w1, and the director has tried to stop the task on
 * w2. */
static enum job_state give_back_on_w1(struct world *w)
{
	struct fake *first = &w->worker[0];

	first->count = 0;
	fake_report(w, first, first->ordered, REPORT_REFUSED, REFUSAL_WORKER_FAULT);
	first->slots = 0;
	fake_attach(w, first);
	world_pump(w);
	advance(w, LEASE_US + SECOND);
	return job_index_find(&w->director[w->leader]->jobs, trace.job[0])->state;
}

static void job_is_queued_if_the_other_task_never_arrived(void **state)
{
	struct world *w = world_with_two_tasks(state);

	w->worker[1].count = 0;
	assert_int_equal(give_back_on_w1(w), JOB_QUEUED);
}

static void job_fails_if_the_other_task_has_started(void **state)
{
	assert_int_equal(give_back_on_w1(world_with_two_tasks(state)), JOB_FAILED);
}

static void job_fails_if_a_restarted_agent_does_not_know_the_other_task(void **state)
{
	struct world *w = world_with_two_tasks(state);
	struct fake *second = &w->worker[1];

	second->count = 0;
	/* Set directly, because an attach would already report the task as lost. */
	worker_table_find(&w->director[w->leader]->workers, second->id)->boot++;
	assert_int_equal(give_back_on_w1(w), JOB_FAILED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_is_queued_if_the_other_task_never_arrived),
		trace_test(job_fails_if_the_other_task_has_started),
		trace_test(job_fails_if_a_restarted_agent_does_not_know_the_other_task),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Reservations and preemption together with limits, arrays and failovers. */
#include "sched/shared/api/groups.h"
#include "sched/shared/api/limits.h"
#include "test/unit/sched/director_trace.h"

#define HOUR_MS 3600000u

enum { ALICE = 1000, BOB, CAROL };

static void add_worker(struct world *w, const char *name, uint64_t cores)
{
	const int i = worker_index(name);

	w->worker[i].slots = (uint32_t)cores;
	w->worker[i].capacity.cpu_percent = 100 * cores;
	world_member(w, i, MEMBER_ALIVE);
	connect_worker(w, name);
}

static struct world *world_with_workers(void **state, uint64_t first_cores, uint64_t other_cores)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", first_cores);
	add_worker(w, "w2", other_cores);
	add_worker(w, "w3", other_cores);
	return w;
}

static void limit_alice(struct world *w, enum limit_kind kind, uint64_t value)
{
	struct limit_set_request request = {.owner = "1000", .change = owner_limits_empty()};
	struct buffer body;

	request.change.values[kind] = value;
	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&request, &body), &body);

	assert_int_equal(answer_of(w, call)->code, EXIT_OK);
}

static struct job_entry *submit_spec(struct world *w, uint32_t uid, const struct job_spec *spec)
{
	struct submit_request request = {.spec = *spec};
	struct buffer body;

	request.spec.command = BYTES("\x91\xa4true");
	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_SUBMIT, uid, submit_request_encode(&request, &body), &body);

	return job_index_find(&w->director[w->leader]->jobs, submitted_id(w, call));
}

#define SUBMIT(uid, ...) submit_spec(w, uid, &(struct job_spec){__VA_ARGS__})

static void report_exit(struct world *w, const struct job_entry *job, int32_t code)
{
	for (int i = 0; i < WORKERS; i++)
		if (id_equal(w->worker[i].id, job->worker_id))
			fake_report(w, &w->worker[i], job_entry_attempt(job), REPORT_ENDED, code);
	world_pump(w);
}

/* Its jobs do not exit when they are told to, so w->ends counts the victims. */
static void fill_with_preemptible(struct world *w, int workers)
{
	for (int i = 0; i < WORKERS; i++)
		w->worker[i].mute = true;
	for (int i = 0; i < workers; i++)
		SUBMIT(BOB, .preemptible = true, .exclusive = true);
}

static void smallest_job_is_backfilled_first(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .nodes = 2, .timeout_ms = HOUR_MS);
	const struct job_entry *third = SUBMIT(ALICE, .timeout_ms = 1000);

	SUBMIT(ALICE, .nodes = 3);
	const struct job_entry *longer = SUBMIT(ALICE, .timeout_ms = 60000);
	const struct job_entry *shorter = SUBMIT(ALICE, .timeout_ms = 5000);

	report_exit(w, third, 0);
	assert_int_equal(shorter->state, JOB_EXECUTING);
	assert_int_equal(longer->state, JOB_QUEUED);
}

static void job_at_its_limit_does_not_let_its_class_pass(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	limit_alice(w, LIMIT_RUNNING, 1);
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = HOUR_MS);
	SUBMIT(CAROL, .nodes = 3);
	const struct job_entry *later = SUBMIT(BOB, .reserved_cpu_percent = 100);

	assert_int_equal(later->state, JOB_QUEUED);
}

static void exclusive_jobs_share_a_limit_on_small_workers(void **state)
{
	struct world *w = world_with_workers(state, 8, 2);

	SUBMIT(BOB, .reserved_cpu_percent = 800);
	limit_alice(w, LIMIT_CPU, 800);
	SUBMIT(ALICE, .exclusive = true);
	const struct job_entry *second = SUBMIT(ALICE, .exclusive = true);

	assert_int_equal(second->state, JOB_EXECUTING);
}

static void one_victim_makes_room_for_several_classes(void **state)
{
	struct world *w = world_with_workers(state, 4, 4);

	fill_with_preemptible(w, 3);
	for (uint64_t i = 1; i <= 3; i++)
		SUBMIT(ALICE, .timeout_ms = i * HOUR_MS);
	assert_int_equal(w->ends, 1);
}

static void array_preempts_only_what_its_limit_allows(void **state)
{
	struct world *w = world_with_workers(state, 4, 4);

	limit_alice(w, LIMIT_CPU, 400);
	fill_with_preemptible(w, 3);
	SUBMIT(ALICE, .exclusive = true, .array = {.first = 1, .last = 9, .step = 1});
	assert_int_equal(w->ends, 1);
}

static void array_preempts_nothing_after_its_last_element(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	fill_with_preemptible(w, 1);
	SUBMIT(ALICE, .array = {.first = 1, .last = 2, .step = 1});
	assert_int_equal(w->ends, 0);
}

static void new_director_awaits_idle_workers_before_it_preempts(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(BOB, .preemptible = true);
	disconnect(w, "w2");
	disconnect(w, "w3");
	world_fail_over(w);
	connect_worker(w, "w1");
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_int_equal(w->ends, 0);
	advance(w, 5 * (uint64_t)SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void preempted_job_that_was_stopped_waits_for_resume(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);

	w->worker[0].mute = true;
	act_good(w, job->id, JOB_ACTION_STOP, "");
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	report_exit(w, job, 143);
	state_is(w, job->id, JOB_STOPPED, "job resume");
}

/* The keeper reports 0 only if the job exited before the signal. */
static void job_that_finished_before_its_preemption_succeeds(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);

	w->worker[0].mute = true;
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	report_exit(w, job, 0);
	assert_int_equal(job->state, JOB_DONE);
}

static void multi_node_job_that_finished_succeeds_too(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true, .nodes = 3);

	fill_with_preemptible(w, 0);
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	report_exit(w, job->next_step->next_step->next_step, 0);
	report_exit(w, job->next_step->next_step, 0);
	report_exit(w, job->next_step, 0);
	assert_int_equal(job->state, JOB_DONE);
}

static void worker_with_the_least_lost_work_is_emptied(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);
	const struct job_entry *older = SUBMIT(BOB, .preemptible = true);

	advance(w, SECOND);
	SUBMIT(BOB, .preemptible = true, .nodes = 3);
	fill_with_preemptible(w, 0);
	SUBMIT(ALICE, .exclusive = true);
	assert_int_equal(older->state, JOB_EXECUTING);
	assert_int_equal(w->ends, 3);
}

static void failed_job_gets_a_longer_timeout_for_its_retry(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = 1000);
	struct job_set_request request = {.timeout_ms = HOUR_MS};
	struct buffer body;

	report_exit(w, job, 143);
	id_format(job->id, request.prefix);
	buffer_init(&body, FRAME_MAX);
	ask(w, RPC_JOB_SET, ALICE, job_set_request_encode(&request, &body), &body);
	act_good(w, job->id, JOB_ACTION_RETRY, "");
	assert_int_equal(job->flow->job_class->size.duration_us, UINT64_C(1000) * HOUR_MS);
}

static void victim_frees_all_its_tasks_on_the_worker(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 4);
	SUBMIT(BOB, .preemptible = true, .tasks_per_node = 3);
	const struct job_entry *single = SUBMIT(BOB, .preemptible = true);

	w->worker[0].mute = true;
	SUBMIT(ALICE, .tasks_per_node = 2);
	assert_int_equal(single->state, JOB_EXECUTING);
}

static void requeue_during_preemption_runs_the_job_once_more(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);

	w->worker[0].mute = true;
	const struct job_entry *other = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_int_equal(answer_of(w, by_prefix(w, RPC_JOB_REQUEUE, id_text(job->id).s))->code,
			 EXIT_OK);
	report_exit(w, job, 0);
	assert_int_equal(job->state, JOB_QUEUED);
	report_exit(w, other, 0);
	report_exit(w, job, 0);
	assert_int_equal(job->state, JOB_DONE);
}

static uint8_t set_policy(struct world *w, enum group_policy policy)
{
	struct group_set_request request = {.name = "all", .fields = GROUP_FIELDS_ALL};
	struct buffer record, body;

	buffer_init(&record, FRAME_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(group_record_encode(&(struct group_record){.policy = policy}, &record),
			 OK);
	request.record = buffer_bytes(&record);
	const uint64_t call =
		ask(w, RPC_GROUP_SET, 0, group_set_request_encode(&request, &body), &body);

	buffer_fini(&record);
	return answer_of(w, call)->code;
}

static void only_pack_gpus_keeps_plain_jobs_off_gpu_workers(void **state)
{
	struct world *w = empty_world(state);

	assert_null(resource_set_parse_offer("gpu=2", &w->worker[0].capacity.named));
	add_worker(w, "w1", 8);
	add_worker(w, "w2", 8);
	assert_int_equal(set_policy(w, POLICY_PACK_GPUS), EXIT_OK);
	for (int i = 0; i < 4; i++)
		assert_true(id_equal(SUBMIT(ALICE, .priority = 0)->worker_id, w->worker[1].id));
	assert_int_equal(set_policy(w, POLICY_ROUND_ROBIN), EXIT_OK);
	assert_true(id_equal(SUBMIT(ALICE, .priority = 0)->worker_id, w->worker[0].id));
}

static void set_priority(struct world *w, const struct job_entry *job, uint32_t priority)
{
	struct job_set_request request = {.has_priority = true, .priority = priority};
	struct buffer body;

	id_format(job->id, request.prefix);
	buffer_init(&body, FRAME_MAX);
	ask(w, RPC_JOB_SET, ALICE, job_set_request_encode(&request, &body), &body);
}

static void reservation_outlasts_changes_to_its_job(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *wide = SUBMIT(ALICE, .nodes = 3);
	const struct job_entry *later = SUBMIT(ALICE, .priority = 0);

	w->store = STORE_SLOW;
	set_priority(w, wide, 5);
	set_priority(w, wide, 6);

	world_release(w, STORE_GOOD);
	assert_int_equal(wide->priority, 6);
	assert_int_equal(later->state, JOB_QUEUED);
	assert_int_equal(SUBMIT(BOB, .timeout_ms = 1000)->state, JOB_EXECUTING);
}

static void only_waiting_job_keeps_its_place_during_a_change(void **state)
{
	const struct submit_request request = {.spec.command = BYTES("\x91\xa4true")};
	struct world *w = empty_world(state);
	struct buffer body;

	add_worker(w, "w1", 2);
	const struct job_entry *running = SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *large = SUBMIT(ALICE, .exclusive = true);

	w->store = STORE_SLOW;
	set_priority(w, large, 5);
	buffer_init(&body, FRAME_MAX);
	ask(w, RPC_SUBMIT, ALICE, submit_request_encode(&request, &body), &body);
	world_pass(w, SECOND / 10);
	world_release(w, STORE_GOOD);
	report_exit(w, running, 0);
	assert_int_equal(large->state, JOB_EXECUTING);
}

static void commit_oldest(struct world *w)
{
	struct note oldest = w->slow[0];

	assert_true(w->slow_count > 0);
	w->slow_count--;
	memmove(w->slow, w->slow + 1, w->slow_count * sizeof(oldest));
	world_commit(w, &oldest, STORE_GOOD);
	free(oldest.body);
	world_pump(w);
}

static void endless_changes_do_not_stop_scheduling(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *running = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	SUBMIT(ALICE, .nodes = 2, .timeout_ms = HOUR_MS);
	const struct job_entry *wide = SUBMIT(ALICE, .nodes = 3);
	const struct job_entry *later = SUBMIT(BOB, .timeout_ms = 1000);

	w->store = STORE_SLOW;
	for (uint32_t i = 1; i <= 30; i++)
		set_priority(w, wide, i);
	report_exit(w, running, 0);
	for (int i = 0; i < 20; i++)
		commit_oldest(w);
	assert_int_equal(later->state, JOB_EXECUTING);
	assert_true(wide->priority < 30);
	world_release(w, STORE_GOOD);
}

static void job_past_its_timeout_is_not_preempted(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true, .timeout_ms = 1000);

	fake_report(w, &w->worker[0], job_entry_attempt(job), REPORT_STARTED, 0);
	advance(w, 2 * (uint64_t)SECOND);
	w->worker[0].mute = true;
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	report_exit(w, job, 143);
	assert_int_equal(job->state, JOB_FAILED);
}

static void change_to_a_job_without_a_reservation_delays_nothing(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *running = SUBMIT(ALICE, .priority = 0);

	SUBMIT(ALICE, .nodes = 2);
	const struct job_entry *too_wide = SUBMIT(ALICE, .nodes = 4);
	const struct job_entry *later = SUBMIT(BOB, .timeout_ms = 1000);

	w->store = STORE_SLOW;
	set_priority(w, too_wide, 1);
	report_exit(w, running, 0);
	world_pass(w, SECOND / 10);
	assert_int_equal(later->state, JOB_EXECUTING);
	world_release(w, STORE_GOOD);
}

static void job_past_its_timeout_spares_a_younger_one(void **state)
{
	struct world *w = empty_world(state);

	add_worker(w, "w1", 2);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true, .timeout_ms = 1000);

	fake_report(w, &w->worker[0], job_entry_attempt(job), REPORT_STARTED, 0);
	advance(w, 2 * (uint64_t)SECOND);
	SUBMIT(BOB, .preemptible = true);
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	assert_int_equal(w->ends, 0);
}

static void refusal_names_the_smallest_worker(void **state)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .exclusive = true, .nodes = 2}};
	struct world *w = empty_world(state);
	struct buffer body;

	add_worker(w, "w1", 1);
	add_worker(w, "w2", 3);
	add_worker(w, "w3", 4);
	limit_alice(w, LIMIT_CPU, 200);
	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_SUBMIT, ALICE, submit_request_encode(&request, &body), &body);

	assert_non_null(strstr(answer_of(w, call)->why, "cpu=6"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(smallest_job_is_backfilled_first),
		trace_test(job_at_its_limit_does_not_let_its_class_pass),
		trace_test(exclusive_jobs_share_a_limit_on_small_workers),
		trace_test(one_victim_makes_room_for_several_classes),
		trace_test(array_preempts_only_what_its_limit_allows),
		trace_test(array_preempts_nothing_after_its_last_element),
		trace_test(new_director_awaits_idle_workers_before_it_preempts),
		trace_test(preempted_job_that_was_stopped_waits_for_resume),
		trace_test(job_that_finished_before_its_preemption_succeeds),
		trace_test(multi_node_job_that_finished_succeeds_too),
		trace_test(worker_with_the_least_lost_work_is_emptied),
		trace_test(failed_job_gets_a_longer_timeout_for_its_retry),
		trace_test(victim_frees_all_its_tasks_on_the_worker),
		trace_test(requeue_during_preemption_runs_the_job_once_more),
		trace_test(only_pack_gpus_keeps_plain_jobs_off_gpu_workers),
		trace_test(reservation_outlasts_changes_to_its_job),
		trace_test(only_waiting_job_keeps_its_place_during_a_change),
		trace_test(endless_changes_do_not_stop_scheduling),
		trace_test(job_past_its_timeout_is_not_preempted),
		trace_test(change_to_a_job_without_a_reservation_delays_nothing),
		trace_test(job_past_its_timeout_spares_a_younger_one),
		trace_test(refusal_names_the_smallest_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The rules of hooks.h on random histories. test/lab/maintenance/hooks runs real ones. */
#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "sched/worker/internal.h"
#include "test/unit/sched/worker_world.h"

#define JOBS  12u
#define SEEDS 300u
#define TERM  4u

static struct job_history {
	uint64_t token; /* of the hook that is running; 0: none */
	bool runs_prolog;
	bool needs_epilog, has_passed;
	bool awaits[JOBS + 1]; /* the jobs that had exited when it was assigned */
	bool was_checked;
} jobs[JOBS + 1];

static uint32_t started_count, failed_count;

static void start_hook(struct world *w, const struct effect *effect)
{
	AUTO_BUFFER strings = BUFFER_INIT(FETCH_MESSAGE_MAX);
	struct fetch_request request;

	must_ok(fetch_request_decode(effect->fetch.body, &strings, &request));
	const char *id = strstr(request.headers, "WITAN_JOB=c8") + strlen("WITAN_JOB=c8");
	const unsigned long number = strtoul((char[]){id[0], id[1], '\0'}, NULL, 16);
	struct job_history *history = &jobs[number];

	assert_int_equal(history->token, 0);
	assert_false(w->alive[number]);
	history->token = effect->fetch.token;
	history->runs_prolog = strcmp(request.url, "before") == 0;
	history->has_passed = false;
	if (history->runs_prolog) {
		assert_int_equal(w->begun[number], 0);
		history->needs_epilog = true;
	}
}

static void end_hook(struct world *w, uint32_t number, bool succeeds)
{
	struct job_history *history = &jobs[number];
	const struct fetch_response response = {.status = succeeds ? 0 : 1};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	const uint64_t token = history->token;

	if (token == 0)
		return;
	history->token = 0;
	history->has_passed = succeeds && history->runs_prolog;
	if (succeeds && !history->runs_prolog)
		history->needs_epilog = false;
	must_ok(fetch_response_encode(&response, 0, BYTES(""), &body));
	step(w, &(struct event){.kind = EVENT_FETCHED, .fetched = {token, buffer_bytes(&body)}});
	settle(w);
	if (succeeds)
		return;
	failed_count++;
	assert_string_not_equal(worker_health(w->worker).problem, "");
}

static void check_new_starts(const struct world *w)
{
	for (uint32_t number = 1; number <= JOBS; number++) {
		assert_in_range(w->begun[number], 0, 1);
		if (w->begun[number] == 0 || jobs[number].was_checked)
			continue;
		jobs[number].was_checked = true;
		started_count++;
		assert_true(jobs[number].has_passed || !w->alive[number]);
		for (uint32_t other = 1; other <= JOBS; other++)
			assert_false(jobs[number].awaits[other] && jobs[other].needs_epilog);
	}
}

/* A refusal must not count against the job, unless it stands for a loss or a cancellation. */
static void answer_worker(struct world *w)
{
	struct attempt_report report;

	say_direct(w, anna, TERM);
	if (last_post(w, FRAME_ATTACH) != NULL)
		say_attached(w, anna, TERM);
	if (last_post(w, FRAME_LEASE_REQUEST) != NULL)
		say_lease(w, anna, TERM);
	for (uint8_t number = 1; number <= JOBS; number++) {
		const int kind = reported_kind(w, number, &report);

		if (kind == REPORT_REFUSED && strstr(report.reason, "log: "))
			assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
		if (kind == REPORT_REFUSED || kind == REPORT_ENDED)
			say_reported(w, anna, TERM, number);
	}
	forget_posts(w);
}

static void assign(struct world *w, uint8_t number)
{
	for (uint32_t other = 1; other <= JOBS; other++)
		jobs[number].awaits[other] = w->begun[other] > 0 && !w->alive[other];
	say_order(w, anna, TERM, number);
}

static void restart_agent(struct world *w)
{
	for (uint32_t number = 1; number <= JOBS; number++)
		jobs[number].token = 0;
	restart(w);
	w->worker->health_check.interval_s = 1;
	meet(w, anna, "anna");
}

static void take_random_step(struct world *w, struct rng *rng, uint8_t *assigned_count)
{
	const uint8_t number = (uint8_t)(1 + rng_below(rng, JOBS));
	const uint64_t choice = rng_below(rng, 100);

	if (choice < 4 && *assigned_count < JOBS)
		assign(w, ++*assigned_count);
	else if (choice < 70)
		end_hook(w, number, choice > 8);
	else if (choice < 90 && w->alive[number])
		child_exits(w, w->pids[number], 0);
	else if (choice == 90 && number <= *assigned_count)
		say_end(w, anna, TERM, number);
	else if (choice == 91)
		restart_agent(w);
	else if (choice == 92 && w->keeper != NULL)
		keeper_dies(w);
	else
		pass(w, SECOND / 10);
}

static void run_history(uint64_t seed)
{
	struct world *w = world_make();
	uint8_t assigned_count = 0;
	struct rng rng;

	rng_init(&rng, seed);
	memset(jobs, 0, sizeof(jobs));
	w->hooks = (struct hooks_config){.prolog = "before", .epilog = "after", .timeout_s = 60};
	w->on_fetch = start_hook;
	restart_agent(w);
	for (uint32_t i = 0; i < 300; i++) {
		take_random_step(w, &rng, &assigned_count);
		answer_worker(w);
		check_new_starts(w);
	}
	for (uint32_t i = 0; i < 20 * JOBS; i++) {
		const uint32_t number = 1 + i % JOBS;

		if (w->alive[number])
			child_exits(w, w->pids[number], 0);
		end_hook(w, number, true);
		pass(w, SECOND / 10);
		answer_worker(w);
		check_new_starts(w);
	}
	for (uint32_t number = 1; number <= JOBS; number++)
		assert_false(jobs[number].needs_epilog);
	for (uint32_t i = 0; i < w->files; i++)
		assert_null(strstr(w->file[i].name, "hooks/"));
	assert_string_equal(worker_health(w->worker).problem, "");
	assert_int_equal(spool_used_slots(&w->worker->spool), 0);
	world_end(w);
}

static void every_start_is_between_its_prolog_and_its_epilog(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_history(seed);
	assert_true(started_count > SEEDS && failed_count > SEEDS / 2);
}

static void refuse_fetch(struct world *w, const struct effect *effect)
{
	(void)w;
	(void)effect;
	fail();
}

static void job_without_hooks_needs_no_helper_and_no_sync(void **state)
{
	struct world *w = world_make();

	(void)state;
	w->on_fetch = refuse_fetch;
	join(w, TERM);
	w->synced = 0;
	say_order(w, anna, TERM, 1);
	child_exits(w, w->pid, 0);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(w->synced, 0);
	assert_false(last_attach(w).capabilities & EXEC_CAP_HOOKS);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_start_is_between_its_prolog_and_its_epilog),
		cmocka_unit_test(job_without_hooks_needs_no_helper_and_no_sync),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

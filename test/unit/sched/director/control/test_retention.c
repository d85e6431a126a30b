/* Retention of ended jobs, idempotency keys and lists of lines. */
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_talk.h"

#define MINUTE    (60 * (uint64_t)SECOND)
#define HISTORY   20u
#define TRUE_ARGV BYTES("\x91\xa4true")

static struct world *open_with(struct director_config config)
{
	struct world *w = world_open(1000);

	config.self = world_id(0xd1);
	config.boot = 1;
	config.lease_ms = LEASE_MS;
	config.history_max = HISTORY;
	director_close(w->director[1]);
	w->director[1] = director_open(&config, w->kv);
	w->level = SCHEMA_LATEST;
	world_lead(w, 1);
	return w;
}

static uint64_t submit_spec(struct world *w, struct job_spec spec)
{
	struct buffer b;

	spec.command = TRUE_ARGV;
	buffer_init(&b, JOB_SIZE_MAX);
	return ask(w, RPC_SUBMIT, 1000,
		   submit_request_encode(&(struct submit_request){.spec = spec}, &b), &b);
}

static struct id run_job(struct world *w, bool keep, int32_t code)
{
	struct id job = submitted_id(w, submit_spec(w, (struct job_spec){.keep = keep}));

	end_job(w, 0, job, code);
	return job;
}

static uint32_t count_rows(const struct world *w, enum state_kind kind)
{
	struct bytes key = state_key_prefix(kind), value, name;
	uint32_t count = 0;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == kind)
		count++;
	return count;
}

/* Retention has no timer of its own. */
static void pass_minutes(struct world *w, uint32_t minutes)
{
	for (uint32_t i = 0; i < 2 * minutes; i++)
		world_pass(w, MINUTE / 2);
}

static void successes_evict_neither_failed_nor_kept_jobs(void **state)
{
	struct world *w =
		open_with((struct director_config){.failed_max = 2, .history_keep_s = 600});

	(void)state;
	world_connect(w, 0);
	const struct id failed = run_job(w, false, 1), kept = run_job(w, true, 0);

	for (uint32_t i = 0; i < 4 * HISTORY; i++)
		run_job(w, i % 2, 0);
	assert_int_equal(look(w, failed).state, JOB_FAILED);
	assert_int_equal(look(w, kept).state, JOB_EXECUTED);
	assert_int_equal(count_rows(w, STATE_JOB), 3 * HISTORY + 2);
	for (uint32_t i = 0; i < 5; i++)
		run_job(w, false, 1);
	assert_int_equal(count_rows(w, STATE_JOB), 3 * HISTORY + 3);
	pass_minutes(w, 11);
	assert_int_equal(count_rows(w, STATE_JOB), 0);
	world_close(w);
}

static void a_nearly_full_state_drops_only_successes(void **state)
{
	struct world *w = open_with((struct director_config){.state_max = 2000});

	(void)state;
	world_connect(w, 0);
	const struct id failed = run_job(w, false, 1);

	while (kv_size(w->kv) <= 1500)
		run_job(w, false, 0);
	pass_minutes(w, 2);
	assert_int_equal(count_rows(w, STATE_JOB), 1);
	assert_int_equal(look(w, failed).state, JOB_FAILED);
	world_close(w);
}

/* Returns the largest size that the state had. */
static size_t run_array(struct world *w, struct job_spec spec, uint32_t count, int32_t code)
{
	spec.array = (struct job_array){.first = 1, .last = count, .step = 1, .max_parallel = 1};
	const struct id array = submitted_id(w, submit_spec(w, spec));
	size_t peak = 0;

	for (uint32_t i = 1; i <= count; i++) {
		end_job(w, 0, job_array_element_id(array, i), code);
		peak = kv_size(w->kv) > peak ? kv_size(w->kv) : peak;
	}
	assert_true(job_state_is_ended(look(w, array).state));
	return peak;
}

static void successes_do_not_evict_the_elements_of_a_kept_array(void **state)
{
	struct world *w = open_with((struct director_config){.history_keep_s = 600});

	(void)state;
	w->silent = true;
	world_connect(w, 0);
	run_array(w, (struct job_spec){.keep = true}, 2 * HISTORY, 0);
	world_lead(w, 1); /* loads some elements before their array */
	world_connect(w, 0);
	run_array(w, (struct job_spec){0}, 2 * HISTORY, 0);
	assert_int_equal(count_rows(w, STATE_JOB), 3 * HISTORY + 2);
	pass_minutes(w, 13);
	assert_int_equal(count_rows(w, STATE_JOB), 0);
	world_close(w);
}

static void large_elements_do_not_fill_the_state(void **state)
{
	enum { STATE_BYTES = 60000 };
	struct world *w = open_with((struct director_config){.state_max = STATE_BYTES});
	char variable[4000] = "A=";
	struct buffer env;

	(void)state;
	memset(variable + 2, 'x', sizeof(variable) - 3);
	buffer_init(&env, JOB_SIZE_MAX);
	assert_int_equal(string_array_encode((const char *[]){variable}, 1, &env), OK);
	world_connect(w, 0);
	for (int32_t code = 0; code < 2; code++)
		assert_in_range(
			run_array(w, (struct job_spec){.env = buffer_bytes(&env)}, HISTORY, code),
			1, STATE_BYTES);
	buffer_fini(&env);
	world_close(w);
}

static struct id submit_key(struct world *w, const char *key)
{
	return submitted_id(w, submit(w, (struct wanted){.key = key}));
}

static void a_full_key_table_drops_old_keys_and_accepts_jobs(void **state)
{
	struct world *w = open_with((struct director_config){.keys_max = 2});
	const struct id active = submit_key(w, "active"), old = submit_key(w, "old");

	(void)state;
	cancel(w, old);
	pass_minutes(w, 60);
	assert_true(id_equal(submit_key(w, "old"), old));
	cancel(w, submit_key(w, "a"));
	cancel(w, submit_key(w, "b"));
	cancel(w, submit_key(w, "c"));
	pass_minutes(w, 5);
	assert_int_equal(count_rows(w, STATE_IDEMPOTENCY), 4);
	assert_true(id_equal(submit_key(w, "active"), active));
	assert_false(id_equal(submit_key(w, "old"), old));
	world_close(w);
}

static uint8_t put_lines(struct world *w, uint32_t uid, uint32_t first, const char *text)
{
	const struct lines_part part = {world_id(9), first, bytes_str(text)};
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	return answer_of(w, ask(w, RPC_LINES_PUT, uid, lines_part_encode(&part, &b), &b))->code;
}

static void lines_are_private_and_kept_while_needed(void **state)
{
	struct world *w = open_with((struct director_config){0});
	struct job_spec spec = {0};

	(void)state;
	job_spec_set_lines(&spec, (struct job_lines){world_id(9), 3});
	assert_int_equal(put_lines(w, 1000, 1, "no line end"), EXIT_USAGE);
	assert_int_equal(put_lines(w, 1000, 2, "b\nc\n"), EXIT_OK);
	assert_int_equal(put_lines(w, 1001, 1, "other\n"), EXIT_OK);
	assert_int_equal(answer_of(w, submit_spec(w, spec))->code, EXIT_ERROR);
	assert_int_equal(put_lines(w, 1000, 1, "a\n"), EXIT_OK);
	const struct id array = submitted_id(w, submit_spec(w, spec));

	world_lead(w, 0);
	pass_minutes(w, 20);
	assert_int_equal(count_rows(w, STATE_LINES), 2);
	cancel(w, array);
	pass_minutes(w, 3);
	assert_int_equal(count_rows(w, STATE_LINES), 0);
	world_close(w);
}

static struct id submit_after(struct world *w, const struct id *jobs, uint32_t count)
{
	struct dependency_list list = {0};
	struct buffer encoded;

	buffer_init(&encoded, JOB_SIZE_MAX);
	for (uint32_t i = 0; i < count; i++)
		assert_int_equal(dependency_list_add(&list, bytes_str(id_text(jobs[i]).s), true),
				 OK);
	assert_int_equal(dependencies_encode(list.items, count, &encoded), OK);
	const struct id job = submitted_id(
		w, submit_spec(w, (struct job_spec){.dependencies = buffer_bytes(&encoded)}));

	buffer_fini(&encoded);
	dependency_list_fini(&list);
	return job;
}

static void a_long_dependency_list_outlasts_the_history(void **state)
{
	enum { COUNT = 300 };
	struct world *w = open_with((struct director_config){0});
	struct id jobs[COUNT + 1];

	(void)state;
	for (uint32_t i = 0; i <= COUNT; i++)
		jobs[i] = submit_good(w, ON_LOST_FAIL);
	const struct id last = submit_after(w, jobs, COUNT),
			doomed = submit_after(w, jobs, COUNT + 1);

	cancel(w, jobs[COUNT]);
	assert_int_equal(look(w, doomed).state, JOB_CANCELLED);
	world_connect(w, 0);
	for (uint32_t i = 0; i < COUNT; i++) {
		assert_int_equal(look(w, last).state, JOB_PENDING);
		if (i % 70 == 69) {
			world_lead(w, !w->leader);
			world_connect(w, 0);
		}
		end_job(w, 0, jobs[i], 0);
	}
	assert_int_equal(look(w, last).state, JOB_EXECUTING);
	assert_int_equal(count_rows(w, STATE_JOB), HISTORY + 1);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(successes_evict_neither_failed_nor_kept_jobs),
		cmocka_unit_test(a_nearly_full_state_drops_only_successes),
		cmocka_unit_test(successes_do_not_evict_the_elements_of_a_kept_array),
		cmocka_unit_test(large_elements_do_not_fill_the_state),
		cmocka_unit_test(a_full_key_table_drops_old_keys_and_accepts_jobs),
		cmocka_unit_test(lines_are_private_and_kept_while_needed),
		cmocka_unit_test(a_long_dependency_list_outlasts_the_history),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

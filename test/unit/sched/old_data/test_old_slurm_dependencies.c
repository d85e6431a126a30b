/* Slurm jobs keep the rules for dependencies of the release that queued them. */
#include "core/proto/release.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "test/unit/sched/director_trace.h"

/* The secret of a Slurm job is an array, whose length tells the clients apart. */
#define OLD_CLIENT BYTES("\x92\xa5SLURM\xc4\x0f\x9e\0\0\0\0\0\0\0\0\0\0\0\0\0\0")
#define NEW_CLIENT BYTES("\x92\xa5SLURM\xc4\x10\x9f\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0")

enum { LEVEL_0_4 = 7, LEVEL_0_5 = 8 };

struct sbatch {
	const char *option;
	enum dependency_condition condition;
	const struct id *after;
	uint32_t elements;
	bool is_old_client;
};

struct pipeline {
	struct id first;    /* will fail */
	struct id second;   /* afterok:first */
	struct id kept;     /* afterok:first, with --kill-on-invalid-dep=no */
	struct id cleanup;  /* afterany:second */
	struct id array;    /* of three elements, of which the second will fail */
	struct id follower; /* aftercorr:array */
	struct id wider;    /* likewise, with a fourth element */
};

static uint64_t send_sbatch(struct world *w, struct sbatch job)
{
	const char *const argv[] = {SLURM_JOB_PROGRAM, SLURM_SUPERVISE,
				    job.option ? job.option : "--job-name=a"};
	struct job_dependency dependency = {.condition = job.condition};
	struct submit_request request = {0};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER dependencies = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(string_array_encode(argv, 3, &command), OK);
	if (job.after) {
		id_format(*job.after, dependency.job);
		assert_int_equal(dependencies_encode(&dependency, 1, &dependencies), OK);
	}
	if (job.elements > 0)
		request.spec.array =
			(struct job_array){.first = 1, .last = job.elements, .step = 1};
	request.spec.command = buffer_bytes(&command);
	request.spec.dependencies = buffer_bytes(&dependencies);
	request.spec.exec_options.secrets = job.is_old_client ? OLD_CLIENT : NEW_CLIENT;
	return ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body);
}

#define SBATCH(w, ...) submitted_id(w, send_sbatch(w, (struct sbatch){__VA_ARGS__}))

static struct pipeline queue_pipeline(struct world *w)
{
	struct pipeline p = {.first = SBATCH(w, .after = NULL)};

	p.second = SBATCH(w, .condition = DEPENDENCY_SUCCEEDED, .after = &p.first);
	p.kept = SBATCH(w, .condition = DEPENDENCY_SUCCEEDED, .after = &p.first,
			.option = "--kill-on-invalid-dep=no");
	p.cleanup = SBATCH(w, .condition = DEPENDENCY_ENDED, .after = &p.second);
	p.array = SBATCH(w, .elements = 3);
	p.follower =
		SBATCH(w, .condition = DEPENDENCY_CORRESPONDING, .after = &p.array, .elements = 3);
	p.wider =
		SBATCH(w, .condition = DEPENDENCY_CORRESPONDING, .after = &p.array, .elements = 4);
	return p;
}

static void store_from_old_client(struct world *w, const struct pipeline *p)
{
	const struct id ids[] = {p->first, p->second,   p->kept, p->cleanup,
				 p->array, p->follower, p->wider};

	for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++) {
		const struct state_key key = state_key_job(ids[i]);
		AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
		struct job job;

		assert_true(job_record_read(w->kv, ids[i], &job));
		job.spec.exec_options.secrets = OLD_CLIENT;
		assert_int_equal(job_encode(&job, &record), OK);
		assert_int_equal(kv_put(w->kv, state_key_bytes(&key), buffer_bytes(&record)), OK);
	}
}

/* Stop all directors, and start new ones on the state as a release of `level` has left it. */
static void restart_at(struct world *w, uint32_t level)
{
	AUTO_BUFFER row = BUFFER_INIT(16);

	assert_int_equal(schema_version_encode(level, &row), OK);
	assert_int_equal(kv_put(w->kv, schema_version_key(), buffer_bytes(&row)), OK);
	for (int i = 0; i < DIRECTORS; i++) {
		director_close(w->director[i]);
		w->director[i] = world_director(w, (uint8_t)i, 100);
	}
	world_lead(w, 0);
}

static void upgrade_from(struct world *w, uint32_t level)
{
	restart_at(w, level);
	assert_true(schema_version_read(w->kv) >= SCHEMA_OLDEST);
}

static bool runs(struct world *w, struct id job)
{
	const struct job_entry *entry = job_index_find(&w->director[w->leader]->jobs, job);

	return entry && entry->state == JOB_EXECUTING;
}

/* Has a bit for each index. */
static uint32_t running_elements(struct world *w, struct id array)
{
	uint32_t indexes = 0;

	for (uint32_t index = 1; index <= 4; index++)
		indexes |= runs(w, job_array_element_id(array, index)) ? 1u << index : 0;
	return indexes;
}

static void end_element(struct world *w, struct id array, uint32_t index, int32_t code)
{
	end_job(w, 0, job_array_element_id(array, index), code);
	advance(w, SECOND);
}

static void run_pipeline(struct world *w, const struct pipeline *p, bool has_old_rules)
{
	const uint32_t first = 1u << 1, first_and_third = first | 1u << 3;

	w->worker[0].slots = 16;
	connect_worker(w, "w1");
	advance(w, SECOND);
	end_job(w, 0, p->first, 1);
	end_element(w, p->array, 1, 0);
	end_element(w, p->array, 2, 1);
	state_is(w, p->second, JOB_CANCELLED, "");
	state_is(w, p->cleanup, has_old_rules ? JOB_EXECUTING : JOB_CANCELLED, "");
	state_is(w, p->kept, has_old_rules ? JOB_CANCELLED : JOB_PENDING, "");
	assert_int_equal(running_elements(w, p->follower), has_old_rules ? 0 : first);

	end_element(w, p->array, 3, 0);
	assert_int_equal(running_elements(w, p->follower), first_and_third);
	assert_int_equal(running_elements(w, p->wider), has_old_rules ? 0 : first_and_third);
}

static void stored_jobs_keep_the_old_rules(void **state)
{
	struct world *w = empty_world(state);
	const struct pipeline p = queue_pipeline(w);

	store_from_old_client(w, &p);
	upgrade_from(w, LEVEL_0_4);
	run_pipeline(w, &p, true);
}

static void old_rules_outlast_new_jobs_and_directors(void **state)
{
	struct world *w = empty_world(state);
	const struct pipeline p = queue_pipeline(w);

	store_from_old_client(w, &p);
	upgrade_from(w, LEVEL_0_4);
	(void)SBATCH(w, .after = NULL);
	upgrade_from(w, SCHEMA_OLDEST);
	run_pipeline(w, &p, true);
}

static void old_rules_outlast_a_rejected_rise(void **state)
{
	struct world *w = empty_world(state);
	const struct pipeline p = queue_pipeline(w);

	store_from_old_client(w, &p);
	w->store = STORE_FULL;
	restart_at(w, LEVEL_0_4);
	assert_int_equal(schema_version_read(w->kv), LEVEL_0_4);
	w->store = STORE_GOOD;
	advance(w, 2 * SECOND);
	assert_true(schema_version_read(w->kv) >= SCHEMA_OLDEST);
	world_fail_over(w);
	run_pipeline(w, &p, true);
}

static void jobs_from_a_later_level_have_todays_rules(void **state)
{
	struct world *w = empty_world(state);
	const struct pipeline p = queue_pipeline(w);

	store_from_old_client(w, &p);
	upgrade_from(w, LEVEL_0_5);
	run_pipeline(w, &p, false);
}

static void jobs_from_a_later_client_have_todays_rules(void **state)
{
	struct world *w = empty_world(state);
	const struct pipeline p = queue_pipeline(w);

	upgrade_from(w, LEVEL_0_4);
	run_pipeline(w, &p, false);
}

static void old_client_is_refused(void **state)
{
	struct world *w = empty_world(state);
	const struct heard_answer *answer =
		answer_of(w, send_sbatch(w, (struct sbatch){.is_old_client = true}));

	assert_int_equal(answer->code, EXIT_USAGE);
	assert_string_equal(answer->why, ERROR_OLD_CLIENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(stored_jobs_keep_the_old_rules),
		trace_test(old_rules_outlast_new_jobs_and_directors),
		trace_test(old_rules_outlast_a_rejected_rise),
		trace_test(jobs_from_a_later_level_have_todays_rules),
		trace_test(jobs_from_a_later_client_have_todays_rules),
		trace_test(old_client_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

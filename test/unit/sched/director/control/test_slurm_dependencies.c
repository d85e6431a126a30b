/* What a job that can no longer meet its dependencies means for the jobs that wait for it. */
#include "core/base/rng.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "test/unit/sched/director_trace.h"

enum { JOBS = 12, SEEDS = 40 };
/* The last two have that value of --kill-on-invalid-dep. */
enum kind { NATIVE, SLURM, SLURM_YES, SLURM_NO, KIND_COUNT };
enum outcome { SUCCEEDS, FAILS, IS_CANCELLED, IS_UNMET, STAYS_PENDING };
enum verdict { MET, WAITS, UNMET };

struct model_job {
	struct id id;
	enum kind kind;
	enum outcome outcome;
};

static struct id submit_kind(struct world *w, enum kind kind, const struct job_dependency *list,
			     uint32_t count)
{
	static const char *const options[] = {"", "--job-name=a", "--kill-on-invalid-dep=yes",
					      "--kill-on-invalid-dep=no"};
	/* The script's arguments are not options. */
	const char *const argv[] = {kind == NATIVE ? "true" : SLURM_JOB_PROGRAM,
				    SLURM_SUPERVISE,
				    options[kind],
				    "--",
				    options[SLURM_YES],
				    options[SLURM_NO]};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(string_array_encode(argv, 6, &command), OK);
	assert_int_equal(dependencies_encode(list, count, &encoded), OK);
	const struct submit_request request = {.spec = {.command = buffer_bytes(&command),
							.dependencies = buffer_bytes(&encoded)}};

	return submitted_id(w,
			    ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
}

static enum verdict judge(enum kind kind, enum dependency_condition condition,
			  const struct model_job *prerequisite)
{
	if (prerequisite->outcome == STAYS_PENDING)
		return WAITS;
	if (kind != NATIVE && prerequisite->outcome == IS_UNMET && prerequisite->kind != SLURM_YES)
		return UNMET;
	if (condition == DEPENDENCY_ENDED || condition == DEPENDENCY_STARTED)
		return MET;
	return (prerequisite->outcome == SUCCEEDS) == (condition != DEPENDENCY_FAILED) ? MET
										       : UNMET;
}

/* A job with up to two dependencies on earlier ones, of which it needs both or either. */
static void add_random_job(struct world *w, struct rng *rng, struct model_job *jobs, uint32_t index)
{
	const uint32_t count = index ? 1 + (uint32_t)rng_below(rng, 2) : 0;
	const bool needs_one = count > 1 && rng_below(rng, 2);
	struct model_job *job = &jobs[index];
	struct job_dependency list[2] = {0};
	enum verdict all = needs_one ? UNMET : MET;

	job->kind = (enum kind)rng_below(rng, KIND_COUNT);
	for (uint32_t i = 0; i < count; i++) {
		const struct model_job *prerequisite = &jobs[rng_below(rng, index)];

		id_format(prerequisite->id, list[i].job);
		list[i].condition = (enum dependency_condition)rng_below(rng, DEPENDENCY_SINGLETON);
		list[i].is_alternative = needs_one;
		const enum verdict verdict = judge(job->kind, list[i].condition, prerequisite);

		if (needs_one ? verdict < all : verdict > all)
			all = verdict;
	}
	job->id = submit_kind(w, job->kind, list, count);
	if (all == MET)
		job->outcome = (enum outcome)rng_below(rng, IS_UNMET);
	else
		job->outcome = all == UNMET && job->kind != SLURM_NO ? IS_UNMET : STAYS_PENDING;
	if (job->outcome == IS_CANCELLED)
		(void)cancel(w, job->id);
}

static void run_in_order(struct world *w, const struct model_job *jobs)
{
	connect_worker(w, "w1");
	for (uint32_t turn = 0; turn <= JOBS; turn++) {
		advance(w, SECOND);
		for (uint32_t i = 0; i < JOBS; i++) {
			if (look(w, jobs[i].id).state != JOB_EXECUTING)
				continue;
			assert_true(jobs[i].outcome <= FAILS);
			end_job(w, 0, jobs[i].id, jobs[i].outcome == FAILS);
		}
	}
}

static void only_the_jobs_that_slurm_would_start_run(void **state)
{
	static const enum job_state states[] = {JOB_DONE, JOB_FAILED, JOB_CANCELLED, JOB_CANCELLED,
						JOB_PENDING};

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct model_job jobs[JOBS];
		struct rng rng;

		if (seed > 1)
			close_world(state);
		struct world *w = empty_world(state);

		rng_init(&rng, seed);
		for (uint32_t i = 0; i < JOBS; i++)
			add_random_job(w, &rng, jobs, i);
		if (seed % 2)
			world_fail_over(w);
		run_in_order(w, jobs);
		for (uint32_t i = 0; i < JOBS; i++)
			state_is(w, jobs[i].id, states[jobs[i].outcome], "");
	}
}

static void job_that_stays_pending_says_why(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_kind(w, SLURM, NULL, 0);
	struct job_dependency dependency = {.condition = DEPENDENCY_SUCCEEDED};

	id_format(first, dependency.job);
	const struct id second = submit_kind(w, SLURM_NO, &dependency, 1);

	(void)cancel(w, first);
	advance(w, SECOND);
	state_is(w, second, JOB_PENDING, "so this job can never start");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(only_the_jobs_that_slurm_would_start_run),
		trace_test(job_that_stays_pending_says_why),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

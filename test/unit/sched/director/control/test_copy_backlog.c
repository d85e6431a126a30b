/* Workers that never deliver their archives do not hold up the copies from other workers. */
#define WORLD_WORKERS 6

#include "core/base/rng.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_copies.h"
#include "test/unit/sched/director_talk.h"

#define JOB_COUNT 160u
#define HUNG_MAX  4u

struct run {
	struct world *w;
	struct rng rng;
	uint32_t hung_count; /* the first workers */
	struct saved_result {
		struct attempt attempt;
		uint32_t worker;
	} results[JOB_COUNT];
	uint32_t count;
};

static void open_world(struct run *run, uint64_t seed)
{
	struct world *w = world_open(1000);

	*run = (struct run){.w = w};
	rng_init(&run->rng, seed);
	for (int i = 0; i < DIRECTORS; i++) {
		w->director[i]->config.output_keep_s = 100000;
		w->director[i]->config.history_max = 1000;
	}
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	for (int i = 0; i < WORKERS; i++) {
		w->worker[i].can_hold = EXEC_CAP_FILES;
		world_connect(w, i);
		world_member(w, i, MEMBER_ALIVE);
	}
}

static void save_result(struct run *run, uint32_t worker)
{
	struct world *w = run->w;
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);
	char constraint[24];

	snprintf(constraint, sizeof(constraint), "\x91\xa7node=w%u", worker);
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .constraints = bytes_str(constraint),
			 .replicate = true,
			 .exec_options.files.download = BYTES("f\n")}};
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));

	fake_ask(w, &w->worker[worker]);
	end_job(w, (int)worker, job, 0);
	run->results[run->count++] = (struct saved_result){{job, 0, 1}, worker};
}

static struct copy_outcome copy_unless_hung(void *context, const struct copy_task *task)
{
	const struct run *run = context;

	for (uint32_t i = 0; i < run->hung_count; i++)
		if (id_equal(task->copy.worker, run->w->worker[i].id))
			return (struct copy_outcome){.state = COPY_PENDING, .reads_worker = true};
	return (struct copy_outcome){.state = COPY_REPLICATED,
				     .blob = {.size = 2000, .uid = task->uid}};
}

/* Until the director has nothing more to do now. The world has no transfer core. */
static void run_copies(struct run *run)
{
	struct world *w = run->w;
	struct director *d = w->director[w->leader];
	uint32_t turns = 0;

	do {
		struct outbox *outbox = outbox_open();

		assert_true(turns++ < 10 * JOB_COUNT);
		director_copy_results(d, w->now_us, w->wall_us, copy_unless_hung, run, outbox);
		outbox_close(outbox);
		world_pump(w);
	} while (result_copies_deadline_us(d) <= w->now_us);
}

static void expect_copies_from_other_workers(const struct run *run)
{
	for (uint32_t i = 0; i < run->count; i++) {
		struct result_copy copy;

		assert_int_equal(result_copy_find(run->w->kv, run->results[i].attempt, &copy),
				 run->results[i].worker >= run->hung_count);
	}
}

static void hung_workers_delay_only_their_own_copies(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 12; seed++) {
		struct run run;

		open_world(&run, seed);
		run.hung_count = 1 + (uint32_t)rng_below(&run.rng, HUNG_MAX);
		while (run.count < JOB_COUNT) {
			const uint32_t worker = (uint32_t)rng_below(&run.rng, WORKERS);
			const uint64_t burst = rng_between(&run.rng, 1, 20);

			for (uint64_t i = 0; i < burst && run.count < JOB_COUNT; i++)
				save_result(&run, worker);
			if (rng_below(&run.rng, 4) == 0)
				result_copies_audit_soon(run.w->director[run.w->leader]);
			run.w->now_us += SECOND;
			run.w->wall_us += SECOND;
			for (int i = 0; i < WORKERS; i++)
				fake_ask(run.w, &run.w->worker[i]); /* renews its lease */
			run_copies(&run);
			expect_copies_from_other_workers(&run);
		}
		run.hung_count = 0;
		run_copies(&run);
		expect_copies_from_other_workers(&run);
		world_close(run.w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hung_workers_delay_only_their_own_copies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

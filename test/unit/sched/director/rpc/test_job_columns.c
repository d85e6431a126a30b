/* The typed cells of a job. */
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "test/unit/sched/director_talk.h"

enum { DONE, FAILED, ARRAY, RUNNING, QUEUED, JOB_COUNT };

struct fixture {
	struct world *w;
	struct id jobs[JOB_COUNT];
};

static struct id submit_array(struct world *w)
{
	const struct submit_request request = {
		.spec = {.name = "sweep",
			 .kind = "test",
			 .command = BYTES("\222\244echo\243a b"),
			 .timeout_ms = 90000,
			 .array = {.first = 0, .last = 30, .step = 10}}};
	struct buffer arguments;

	buffer_init(&arguments, FRAME_MAX);
	enum err err = submit_request_encode(&request, &arguments);
	return submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &arguments));
}

static void end_next_attempt(struct world *w, int32_t code)
{
	world_pass(w, SECOND);
	assert_true(w->worker[0].count > 0);
	end_job(w, 0, w->worker[0].held[0].attempt.job, code);
}

/* The worker of the running job has just become unreachable. */
static int create_jobs(void **state)
{
	static struct fixture f;
	struct world *w = f.w = world_open(100);

	w->level = SCHEMA_LATEST;
	w->worker[0].slots = 1;
	world_fail_over(w);
	world_connect(w, 0);
	f.jobs[DONE] = submit_good(w, ON_LOST_RESTART);
	end_next_attempt(w, 0);
	f.jobs[FAILED] = submit_good(w, ON_LOST_FAIL);
	end_next_attempt(w, 3);
	f.jobs[ARRAY] = submit_array(w);
	for (int i = 0; i < 4; i++)
		end_next_attempt(w, i != 2);
	world_pass(w, 200 * SECOND);
	world_connect(w, 0);
	f.jobs[RUNNING] = submitted_id(
		w, submit(w, (struct wanted){.program = "a-program-with-a-very-long-name",
					     .priority = 7}));
	world_pass(w, SECOND);
	fake_report(w, &w->worker[0], w->worker[0].held[0].attempt, REPORT_STARTED, 0);
	world_cut(w, 0);
	f.jobs[QUEUED] = submit_good(w, ON_LOST_HOLD);
	*state = &f;
	return 0;
}

static int close_world(void **state)
{
	world_close(((struct fixture *)*state)->w);
	return 0;
}

static struct bytes call(struct world *w, struct rpc_request request)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	struct heard_answer *answer = answer_of(w, ++w->request);
	struct buffer encoded;

	*answer = (struct heard_answer){0};
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(rpc_request_encode(&request, &encoded), OK);
	world_frame(w, w->leader, &peer, FRAME_REQUEST, w->request, &encoded);
	buffer_fini(&encoded);
	world_pump(w);
	assert_true(answer->came && answer->code == EXIT_OK && answer->len > 0);
	return bytes_of(answer->body, answer->len);
}

static struct bytes show(const struct fixture *f, int job)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_request_encode(id_text(f->jobs[job]).s, &arguments), OK);
	return call(f->w, (struct rpc_request){.method = RPC_JOB,
					       .arguments = buffer_bytes(&arguments),
					       .typed_cells = true});
}

static struct listing_cell read_detail(const struct fixture *f, int job, enum job_column id)
{
	struct table table;

	assert_int_equal(table_decode(show(f, job), &table), OK);
	const struct listing_cell cell = column_read(&table, 0, &job_columns[id]);

	table_fini(&table);
	return cell;
}

static void typed_cells_are_exact(void **state)
{
	const struct fixture *f = *state;

	assert_int_equal(read_detail(f, RUNNING, JOB_COLUMN_STARTED).number, f->w->wall_us);
	assert_int_equal(read_detail(f, RUNNING, JOB_COLUMN_ENDED).kind, CELL_NIL);
	assert_int_equal(read_detail(f, ARRAY, JOB_COLUMN_TIMEOUT).number, 90 * SECOND);
	assert_int_equal(read_detail(f, RUNNING, JOB_COLUMN_END_CAUSE).kind, CELL_NIL);
	assert_true(
		bytes_equal(read_detail(f, FAILED, JOB_COLUMN_END_CAUSE).text, BYTES("exit_code")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(typed_cells_are_exact),
	};

	return cmocka_run_group_tests(tests, create_jobs, close_world);
}

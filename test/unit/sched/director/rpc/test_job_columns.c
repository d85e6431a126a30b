/* The job listings: as released clients get them, and with typed cells. */
#include "core/proto/listing_query.h"
#include "sched/api/column_reader.h"
#include "sched/api/job_columns.h"
#include "test/unit/sched/director_talk.h"

#define ALL_JOBS BYTES("\223\303\000\302")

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

/* RPC_JOBS takes a query unless `job` is JOB_COUNT. */
static struct bytes list(const struct fixture *f, uint8_t method, int job, bool typed)
{
	struct buffer arguments;
	enum err err;

	buffer_init(&arguments, FRAME_MAX);
	if (method != RPC_JOBS)
		err = job_request_encode(id_text(f->jobs[job]).s, &arguments);
	else if (job == JOB_COUNT)
		err = buffer_append(&arguments, ALL_JOBS);
	else
		err = listing_query_encode(method, ALL_JOBS, &(struct listing_query){0},
					   &arguments);
	assert_int_equal(err, OK);
	const struct bytes body =
		call(f->w, (struct rpc_request){.method = method,
						.arguments = buffer_bytes(&arguments),
						.typed_cells = typed});

	buffer_fini(&arguments);
	return body;
}

static void print_scalar(FILE *out, struct listing_cell cell)
{
	if (cell.kind == CELL_TEXT && cell.text.len == ID_TEXT_LEN)
		fputs("<id>", out);
	else if (cell.kind == CELL_TEXT)
		fprintf(out, "'%.*s'", (int)cell.text.len, (const char *)cell.text.data);
	else if (cell.kind == CELL_U64)
		fprintf(out, "%llu", (unsigned long long)cell.number);
	else
		fputs(cell.kind == CELL_NIL    ? "-"
		      : cell.kind != CELL_BOOL ? "?"
		      : cell.number            ? "yes"
					       : "no",
		      out);
}

/* Prints the names unless `rows_only`, and then each row. A bar precedes the data columns. */
static void print_listing(FILE *out, struct bytes encoded, bool rows_only)
{
	struct listing_cursor reader;
	struct listing_cell cell, item;

	assert_int_equal(listing_cursor_init(encoded, &reader), OK);
	for (uint32_t row = rows_only; row <= reader.row_count; row++) {
		for (uint32_t i = 0; i < reader.column_count; i++) {
			const struct bytes name = listing_column_name(&reader, i);

			fputs(i == reader.column_count - reader.data_column_count ? " | "
			      : i                                                 ? ", "
										  : "",
			      out);
			if (row == 0) {
				fwrite(name.data, 1, name.len, out);
				continue;
			}
			assert_int_equal(listing_cursor_next(&reader, &cell), OK);
			if (cell.kind != CELL_LIST) {
				print_scalar(out, cell);
				continue;
			}
			fputc('[', out);
			while (listing_list_next(&cell, &item)) {
				print_scalar(out, item);
				fputs(cell.number ? " " : "", out);
			}
			fputc(']', out);
		}
		fputc('\n', out);
	}
}

/* Recorded from a director that predates column tables. Do not record it again: add new columns as
 * TYPED_ONLY. */
static const char *const released[] = {
	"ID, NAME, STATE, WORKER, ATTEMPT, CODE, AGE, +REASON, +SUBMITTED, +PRIORITY, +UID, "
	"+UNKNOWN, +STEP, ARRAY, +OWNER, +KIND",
	"<id>, 'true', 'queued', -, 0, -, '0s', '1 disconnected; no worker is free', "
	"'2023-11-14T22:16:47Z', 0, 1000, no, -, -, -, -",
	"<id>, 'a-program-with-a-very-lo', 'executing (unknown)', <id>, 1, -, '1s', 'worker "
	"10101010-1010-1010-1010-101010101010 is unreachable; the job will be marked lost in 11"
	" s', '2023-11-14T22:16:46Z', 7, 1000, yes, -, -, -, -",
	"<id>, 'sweep', 'failed', -, 0, 125, '3m 24s', '3 of 4 failed', '2023-11-14T22:13:22Z',"
	" 0, 1000, no, -, '0 wait, 0 run, 1 done, 3 failed', -, 'test'",
	"<id>, 'true', 'failed', <id>, 1, 3, '3m 25s', '', '2023-11-14T22:13:21Z', 0, 1000, no,"
	" -, -, -, -",
	"<id>, 'true', 'done', <id>, 1, 0, '3m 26s', '', '2023-11-14T22:13:20Z', 0, 1000, no, "
	"-, -, -, -",
	"ID, NAME, STATE, WORKER, ATTEMPT, CODE, AGE, +REASON, +SUBMITTED, +PRIORITY, +UID, "
	"+UNKNOWN, +STEP, ARRAY, +OWNER, +KIND | JOB NAME, ARGV, STATUS, WORKER ID, STEP "
	"NUMBER, STEP COUNT, SUCCEEDED, ARRAY ID, ARRAY INDEX, ARRAY FIRST, ARRAY LAST, ARRAY "
	"STEP, ARRAY MAX PARALLEL, ARRAY TOTAL, ARRAY WAITING, ARRAY RUNNING, ARRAY SUCCEEDED, "
	"ARRAY FAILED, BEGAN, ENDED, LINE",
	"<id>, 'true', 'queued', -, 0, -, '0s', '1 disconnected; no worker is free', "
	"'2023-11-14T22:16:47Z', 0, 1000, no, -, -, -, - | -, ['true'], 'queued', -, 1, 1, -, "
	"-, -, -, -, -, -, -, -, -, -, -, -, -, -",
	"<id>, 'a-program-with-a-very-long-name', 'executing (unknown)', <id>, 1, -, '1s', "
	"'worker 10101010-1010-1010-1010-101010101010 is unreachable; the job will be marked "
	"lost in 11 s', '2023-11-14T22:16:46Z', 7, 1000, yes, -, -, -, - | -, "
	"['a-program-with-a-very-long-name'], 'executing', <id>, 1, 1, -, -, -, -, -, -, -, -, "
	"-, -, -, -, '2023-11-14T22:16:47Z', -, -",
	"<id>, 'sweep', 'failed', -, 0, 125, '3m 24s', '3 of 4 failed', '2023-11-14T22:13:22Z',"
	" 0, 1000, no, -, '0 wait, 0 run, 1 done, 3 failed', -, 'test' | 'sweep', ['echo' 'a "
	"b'], 'failed', -, 1, 1, no, -, -, 0, 30, 10, 0, 4, 0, 0, 1, 3, "
	"'2023-11-14T22:13:22Z', '2023-11-14T22:13:26Z', -",
	"<id>, 'true', 'failed', <id>, 1, 3, '3m 25s', '', '2023-11-14T22:13:21Z', 0, 1000, no,"
	" -, -, -, - | -, ['true'], 'failed', <id>, 1, 1, no, -, -, -, -, -, -, -, -, -, -, -, "
	"'2023-11-14T22:13:22Z', '2023-11-14T22:13:22Z', -",
	"<id>, 'true', 'done', <id>, 1, 0, '3m 26s', '', '2023-11-14T22:13:20Z', 0, 1000, no, "
	"-, -, -, - | -, ['true'], 'done', <id>, 1, 1, yes, -, -, -, -, -, -, -, -, -, -, -, "
	"'2023-11-14T22:13:21Z', '2023-11-14T22:13:21Z', -",
	"ID, NAME, STATE, UNKNOWN, WORKER, ATTEMPT, CODE, SIGNAL, REASON, COMMAND, PRIORITY, ON"
	" LOST, UID, USER, TIMEOUT, SUBMITTED, ASSIGNED, BEGAN, ENDED, OUT BYTES, ERR BYTES, "
	"LIMITS, ARRAY, FAILED ELEMENTS, OWNER, KIND, LINE, UPLOAD BYTES, STDIN BYTES, "
	"DOWNLOAD, CPU TIME, PEAK MEMORY | JOB NAME, ARGV, STATUS, WORKER ID, STEP NUMBER, STEP"
	" COUNT, SUCCEEDED, ARRAY ID, ARRAY INDEX, ARRAY FIRST, ARRAY LAST, ARRAY STEP, ARRAY "
	"MAX PARALLEL, ARRAY TOTAL, ARRAY WAITING, ARRAY RUNNING, ARRAY SUCCEEDED, ARRAY "
	"FAILED, GROUP, SERVICE, CONSTRAINTS, TIMEOUT MS, MEMORY BYTES, CPU PERCENT, PROCESSES,"
	" FAILED INDEXES, ARRAY INDEXES, RESOURCES, CPU TIME MS, PEAK MEMORY BYTES",
	"<id>, '', 'failed', no, <id>, 1, 3, -, '', 'true', 0, 'fail', 1000, '', -, "
	"'2023-11-14T22:13:21Z', '2023-11-14T22:13:21Z', '2023-11-14T22:13:22Z', "
	"'2023-11-14T22:13:22Z', 2, 0, '', -, -, -, -, -, -, -, -, -, - | -, ['true'], "
	"'failed', <id>, 1, 1, no, -, -, -, -, -, -, -, -, -, -, -, -, -, [], -, -, -, -, [], "
	"-, [], -, -",
	"<id>, 'sweep', 'failed', no, -, 0, 125, -, '3 of 4 failed', 'echo a b', 0, 'restart', "
	"1000, '', '1m 30s', '2023-11-14T22:13:22Z', -, '2023-11-14T22:13:22Z', "
	"'2023-11-14T22:13:26Z', 0, 0, '', "
	"'0-30:10: 0 wait, 0 run, 1 done, 3 failed', '0-10, 30', -, 'test', -, -, -, -, -, - | "
	"'sweep', ['echo' 'a b'], 'failed', -, 1, 1, no, -, -, 0, 30, 10, 0, 4, 0, 0, 1, 3, -, "
	"-, [], 90000, -, -, -, [0 10 30], '0-30:10', [], -, -",
	"<id>, '', 'executing', yes, <id>, 1, -, -, 'worker "
	"10101010-1010-1010-1010-101010101010 is unreachable; the job will be marked lost in 11"
	" s', 'a-program-with-a-very-long-name', 7, 'restart', 1000, '', -, "
	"'2023-11-14T22:16:46Z', '2023-11-14T22:16:46Z', '2023-11-14T22:16:47Z', -, 0, 0, '', "
	"-, -, -, -, -, -, -, -, -, - | -, ['a-program-with-a-very-long-name'], 'executing', "
	"<id>, 1, 1, -, -, -, -, -, -, -, -, -, -, -, -, -, -, [], -, -, -, -, [], -, [], -, -",
	"STEP, NAME, STATE, WORKER, ATTEMPT, CODE, TOOK, COMMAND, +BEGAN, +ENDED, +OUT BYTES, "
	"+ERR BYTES | ARGV, WORKER ID",
	"1, '', 'good', <id>, 1, 0, '0s', 'true', '2023-11-14T22:13:21Z', "
	"'2023-11-14T22:13:21Z', 2, 0 | ['true'], <id>",
	"1, '', 'failed', <id>, 1, 3, '0s', 'true', '2023-11-14T22:13:22Z', "
	"'2023-11-14T22:13:22Z', 2, 0 | ['true'], <id>",
	"1, '', 'failed', -, 0, 125, -, 'echo a b', -, '2023-11-14T22:13:26Z', 0, 0 | ['echo' "
	"'a b'], -",
	"1, '', 'executing', <id>, 1, -, -, 'a-program-with-a-very-long-name', "
	"'2023-11-14T22:16:47Z', -, 0, 0 | ['a-program-with-a-very-long-name'], <id>",
	"1, '', 'queued', -, 0, -, -, 'true', -, -, 0, 0 | ['true'], -",
};

static void released_clients_get_the_released_listings(void **state)
{
	const struct fixture *f = *state;
	char *text, *rest;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	print_listing(out, list(f, RPC_JOBS, JOB_COUNT, false), false);
	print_listing(out, list(f, RPC_JOBS, 0, false), false);
	for (int job = FAILED; job <= RUNNING; job++)
		print_listing(out, list(f, RPC_JOB, job, false), job > FAILED);
	for (int job = 0; job < JOB_COUNT; job++)
		print_listing(out, list(f, RPC_JOB_STEPS, job, false), job > 0);
	assert_int_equal(fclose(out), 0);
	rest = text;
	for (size_t i = 0; i < sizeof(released) / sizeof(*released); i++)
		assert_string_equal(strsep(&rest, "\n"), released[i]);
	assert_string_equal(rest, "");
	free(text);
}

/* --- Typed cells --- */

static struct listing_cell read_detail(const struct fixture *f, int job, enum job_column id)
{
	struct table table;

	assert_int_equal(table_decode(list(f, RPC_JOB, job, true), &table), OK);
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
		cmocka_unit_test(released_clients_get_the_released_listings),
		cmocka_unit_test(typed_cells_are_exact),
	};

	return cmocka_run_group_tests(tests, create_jobs, close_world);
}

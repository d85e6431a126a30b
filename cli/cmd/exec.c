/* `witan exec`: run a command on every matching worker.
 *
 * RPC_PLAN lists the workers that match, and each gets a job pinned to it (cli/job/follow/exec_task.h). A
 * worker that is unavailable, at the start or while its job is queued, counts as failed. Workers
 * that were shut down or replaced before the start are skipped. For an admin, drained and unhealthy
 * workers are available. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/clock.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/listing_reader.h"
#include "cli/format/worker_row.h"
#include "cli/job/files/file_options.h"
#include "cli/job/follow/exec_task.h"
#include "cli/job/submit/command_words.h"
#include "cli/job/submit/env_list.h"
#include "cli/job/submit/here.h"
#include "cli/job/submit/level_check.h"
#include "cli/job/submit/limit_flags.h"
#include "cli/job/submit/standard_input.h"
#include "core/base/must.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/worker_columns.h"

#define REQUEST_TIMEOUT_MS 10000
#define TICK_MS            100
#define PLAN_INTERVAL_MS   2000 /* how often the workers of queued jobs are checked */
#define VALUES_MAX         64u  /* of --on */

struct exec {
	struct client *client;
	struct submit_request submission; /* with the constraints from --on */
	struct job_builder builder;       /* `submission` borrows from it */
	struct here here;                 /* and from this */
	struct buffer plan_request;       /* `submission`, encoded */
	enum output_format format;
	struct exec_task *tasks;
	struct exec_result *results;
	uint32_t task_count;
	uint64_t plan_request_id; /* 0 if none is outstanding */
	int64_t next_plan_ms;
	int64_t started_ms;
	bool cancelled;
	bool stdout_closed;
};

/* --- options --- */

static int set_timeout(void *target, const char *value)
{
	struct job_builder *builder = target;

	return limit_flag_timeout(&builder->spec->timeout_ms, value);
}

static int add_env(void *target, const char *value)
{
	return env_list_add(target, value);
}

static int add_constraint(void *target, const char *value)
{
	if (job_builder_add(target, job_attribute_named("on"), value).status != ITEM_ADDED)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	return EXIT_OK;
}

static int build_submission(struct exec *exec, const struct command_line *line)
{
	struct job_spec *spec = &exec->submission.spec;
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	int code = options_apply(line, &exec->builder);

	if (code != EXIT_OK)
		return code;
	if (line->job_argc == 0)
		return fail(EXIT_USAGE, "missing command: witan exec -- COMMAND...");
	code = command_words_encode(line, &command);
	if (code != EXIT_OK)
		return code;
	job_builder_set_command(&exec->builder,
				&(struct job_step){.command = buffer_bytes(&command)});
	if (job_builder_finish(&exec->builder) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	option_copy(line, "--group", spec->group, sizeof(spec->group));
	option_copy(line, "--user", spec->user, sizeof(spec->user));
	spec->on_lost = ON_LOST_FAIL; /* at most once per worker */
	spec->priority = JOB_PRIORITY_MAX;
	spec->is_exec = true;
	if (option_is_set(line, "--here")) {
		code = here_prepare(&exec->here, spec);
		if (code == EXIT_OK)
			code = here_complete(&exec->here, spec);
		if (code != EXIT_OK)
			return code;
	}
	const char *error = job_spec_validate(spec);

	if (error)
		return fail(EXIT_USAGE, "%s", error);
	if (submit_request_encode(&exec->submission, &exec->plan_request) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	return env_list_check(spec);
}

/* --- selecting workers --- */

static bool is_unable(const struct table *plan, uint32_t row)
{
	return column_read(plan, row, &worker_columns[CANDIDATE_IS_UNABLE]).number != 0;
}

static bool matches_constraints(const struct table *plan, uint32_t row)
{
	return table_get(plan, row, worker_columns[CANDIDATE_FITS].name).number != 0 ||
	       is_unable(plan, row);
}

static bool takes_the_job(const struct table *plan, uint32_t row)
{
	if (is_unable(plan, row))
		return false;
	return worker_row_accepts_jobs(plan, row) ||
	       column_read(plan, row, &worker_columns[CANDIDATE_TAKES_ADMIN_EXEC]).number != 0;
}

/* For a worker that does not take the job. */
static struct table_string obstacle_of(const struct table *plan, uint32_t row)
{
	const enum worker_column column =
		is_unable(plan, row) ? CANDIDATE_REASON : WORKER_STATE_TEXT;

	return table_string(plan, row, &worker_columns[column]);
}

static void add_task(struct exec *exec, const struct table *plan, uint32_t row)
{
	struct exec_result *result = &exec->results[exec->task_count];
	struct exec_task *task = &exec->tasks[exec->task_count++];
	const struct id node = column_read_id(plan, row, &worker_columns[CANDIDATE_ID]);

	table_text(plan, row, worker_columns[CANDIDATE_NAME].name, result->name,
		   sizeof(result->name));
	exec_task_init(task, result, node, &exec->submission, exec->format != FORMAT_TABLE);
	if (id_is_none(node))
		exec_task_fail(task, "the worker has no id");
	else if (!takes_the_job(plan, row))
		exec_task_fail(task, obstacle_of(plan, row).s);
	else if (!worker_row_accepts_jobs(plan, row))
		print_warning("also running on %s (%s); leave it out with --on 'node!=%s'",
			      result->name,
			      table_string(plan, row, &worker_columns[WORKER_STATE_TEXT]).s,
			      result->name);
}

static void add_tasks(struct exec *exec, const struct table *plan)
{
	uint32_t skipped = 0;

	for (uint32_t row = 0; row < plan->row_count; row++) {
		if (!matches_constraints(plan, row))
			continue;
		if (table_get(plan, row, worker_columns[CANDIDATE_HAS_LEFT].name).number != 0)
			skipped++;
		else
			add_task(exec, plan, row);
	}
	if (skipped > 0)
		fprintf(stderr,
			"witan: skipping %u %s shut down or replaced; see `witan workers`\n",
			skipped, skipped == 1 ? "worker that was" : "workers that were");
}

static void encode_plan_again(struct exec *exec)
{
	buffer_clear(&exec->plan_request);
	must_ok(submit_request_encode(&exec->submission, &exec->plan_request));
}

/* A failure shows in the next request. */
static void limit_priority(struct exec *exec)
{
	const struct limits_request request = {.for_caller = true};
	struct bytes body;
	AUTO_TABLE table = {0};

	if (client_call(exec->client, RPC_LIMITS, id_none,
			ARGUMENTS(limits_request_encode, &request), REQUEST_TIMEOUT_MS,
			&body) != EXIT_OK ||
	    table_decode(body, &table) != OK)
		return;
	const struct listing_cell limit = table_get(&table, 0, quota_columns[QUOTA_PRIORITY].name);

	if (limit.kind == CELL_U64 && limit.number < JOB_PRIORITY_MAX) {
		exec->submission.spec.priority = (uint32_t)limit.number;
		encode_plan_again(exec);
	}
}

static int select_workers(struct exec *exec)
{
	struct bytes body;
	AUTO_TABLE table = {0};

	limit_priority(exec);
	const struct bytes request = buffer_bytes(&exec->plan_request);
	const int code =
		client_call(exec->client, RPC_PLAN, id_none, request, REQUEST_TIMEOUT_MS, &body);

	level_check_explain_job(exec->client, code, request);
	if (code != EXIT_OK)
		return fail(code, "%s", exec->client->error);
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count >= JOB_LISTING_ROWS_MAX &&
	    matches_constraints(&table, table.row_count - 1)) {
		return fail(EXIT_USAGE,
			    "more than %u workers match; narrow the selection with --on",
			    JOB_LISTING_ROWS_MAX - 1);
	}
	exec->tasks = must_calloc(table.row_count + 1, sizeof(*exec->tasks));
	exec->results = must_calloc(table.row_count + 1, sizeof(*exec->results));
	add_tasks(exec, &table);
	return exec->task_count
		       ? EXIT_OK
		       : fail(EXIT_UNAVAILABLE,
			      "no worker matches; `witan plan` with the same options shows why");
}

/* --- following the tasks --- */

static bool is_queued(const struct exec_task *task)
{
	return !id_is_none(task->job) && task->attempt == 0 && !task->job_ended &&
	       !task->result->reason[0];
}

/* Whether the worker is free, but the director starts nothing: scheduling is paused, or a group is
 * at its limit. */
static bool is_blocked(const struct table *plan, uint32_t row)
{
	return table_get(plan, row, worker_columns[CANDIDATE_REASON].name).text.len == 0 &&
	       table_find_row(plan, worker_columns[CANDIDATE_VERDICT].name, "next") ==
		       plan->row_count;
}

static bool has_timed_out(const struct exec *exec)
{
	const uint64_t timeout_ms = exec->submission.spec.timeout_ms;

	return timeout_ms > 0 && (uint64_t)(monotonic_ms() - exec->started_ms) >= timeout_ms;
}

/* Cancel the task if its worker has become unavailable or it is blocked past the timeout; otherwise
 * report once why it is waiting. */
static void check_queued_task(const struct exec *exec, struct exec_task *task,
			      const struct table *table)
{
	char reason[sizeof(task->result->reason)];
	uint32_t row =
		table_find_row(table, worker_columns[CANDIDATE_ID].name, id_text(task->node).s);

	if (row == table->row_count) {
		exec_task_cancel(task, "gone");
	} else if (!takes_the_job(table, row)) {
		exec_task_cancel(task, obstacle_of(table, row).s);
	} else if (task->wait_reported && is_blocked(table, row) && has_timed_out(exec)) {
		exec_task_cancel(task, "not started within the timeout");
	} else if (!task->wait_reported) {
		if (table_get(table, row, worker_columns[CANDIDATE_REASON].name).text.len > 0)
			table_text(table, row, worker_columns[CANDIDATE_REASON].name, reason,
				   sizeof(reason));
		else if (is_blocked(table, row))
			table_text(table, row, worker_columns[CANDIDATE_ANSWER].name, reason,
				   sizeof(reason));
		else
			snprintf(reason, sizeof(reason), "see `witan why %.8s`",
				 id_text(task->job).s);
		fprintf(stderr, "witan: %s: %s%s\n", task->result->name,
			is_blocked(table, row) ? "" : "waiting: ", reason);
		task->wait_reported = true;
	}
}

static void handle_response(struct exec *exec, uint64_t request_id,
			    const struct rpc_response *response)
{
	AUTO_TABLE table = {0};

	for (uint32_t i = 0; i < exec->task_count; i++)
		if (exec_task_handle_response(&exec->tasks[i], request_id, response))
			return;
	if (request_id != exec->plan_request_id)
		return;
	exec->plan_request_id = 0;
	if (response->code != EXIT_OK || table_decode(response->body, &table) != OK)
		return;
	for (uint32_t i = 0; i < exec->task_count; i++)
		if (is_queued(&exec->tasks[i]))
			check_queued_task(exec, &exec->tasks[i], &table);
}

static struct listing_cell text_cell(struct bytes text)
{
	return (struct listing_cell){.kind = CELL_TEXT, .text = text};
}

/* Builds the table directly, because an encoded listing cannot hold arbitrary bytes. */
static void print_json_results(struct exec *exec, uint32_t first, uint32_t count)
{
	static const char *const names[] = {"NODE", "ID", "JOB", "CODE", "REASON", "OUT", "ERR"};
	struct table table = {.column_count = sizeof(names) / sizeof(*names), .row_count = count};
	struct id_text *ids = must_calloc(2 * (size_t)count + 1, sizeof(*ids));

	table.cells = must_calloc((size_t)count * table.column_count + 1, sizeof(*table.cells));
	for (uint32_t i = 0; i < table.column_count; i++)
		table.names[i] = bytes_str(names[i]);
	for (uint32_t i = 0; i < count; i++) {
		const struct exec_task *task = &exec->tasks[first + i];
		struct listing_cell *cell = &table.cells[(size_t)i * table.column_count];
		struct id_text *id = &ids[2 * (size_t)i];

		id[0] = id_text(task->node);
		id[1] = id_text(task->job);
		cell[0] = text_cell(bytes_str(task->result->name));
		cell[1] = text_cell(bytes_str(id[0].s));
		if (!id_is_none(task->job))
			cell[2] = text_cell(bytes_str(id[1].s));
		cell[3] = cell_number((uint64_t)task->result->code);
		cell[4] = text_cell(bytes_str(task->result->reason));
		cell[5] = text_cell(buffer_bytes(&task->output[STREAM_OUT]));
		cell[6] = text_cell(buffer_bytes(&task->output[STREAM_ERR]));
	}
	render_table(&table, exec->format, false);
	(void)fflush(stdout);
	table_fini(&table);
	free(ids);
}

/* Returns false once all tasks are done. */
static bool send_requests(struct exec *exec)
{
	bool any_active = false, any_queued = false;

	for (uint32_t i = 0; i < exec->task_count; i++) {
		exec_task_send(&exec->tasks[i], exec->client);
		any_active = any_active || !exec->tasks[i].done;
		any_queued = any_queued || is_queued(&exec->tasks[i]);
	}
	if (!any_queued) {
		exec->next_plan_ms = monotonic_ms() + PLAN_INTERVAL_MS;
	} else if (!exec->plan_request_id && monotonic_ms() >= exec->next_plan_ms) {
		exec->plan_request_id = client_send(exec->client, RPC_PLAN, id_none,
						    buffer_bytes(&exec->plan_request));
		exec->next_plan_ms = monotonic_ms() + PLAN_INTERVAL_MS;
	}
	return any_active;
}

static void print_finished(struct exec *exec)
{
	for (uint32_t i = 0; i < exec->task_count && exec->format == FORMAT_JSONL; i++)
		if (exec->tasks[i].done && !exec->tasks[i].result_printed) {
			exec->tasks[i].result_printed = true;
			print_json_results(exec, i, 1);
		}
}

static void cancel_all(struct exec *exec, const char *reason)
{
	for (uint32_t i = 0; i < exec->task_count; i++)
		if (!exec->tasks[i].done)
			exec_task_cancel(&exec->tasks[i], reason);
}

/* Returns false to exit at once and leave the jobs running. */
static bool handle_interrupt(struct exec *exec)
{
	if (exec->cancelled || !prompt_cancel("cancel the remaining jobs?")) {
		fprintf(stderr, "\nwitan: submitted jobs keep running; see `witan jobs`\n");
		return false;
	}
	exec->cancelled = true;
	cancel_all(exec, "cancelled");
	return true;
}

static bool reconnect(struct exec *exec)
{
	exec->plan_request_id = 0;
	for (uint32_t i = 0; i < exec->task_count; i++)
		exec_task_reset_requests(&exec->tasks[i]);
	return client_reconnect(exec->client, AGENT_RESTART_TIMEOUT_MS);
}

static int follow_tasks(struct exec *exec)
{
	volatile sig_atomic_t *interrupted = prompt_catch_interrupts();
	uint32_t failed = 0;

	for (print_finished(exec); send_requests(exec); print_finished(exec)) {
		struct rpc_response response;
		uint64_t request_id = 0;

		if (client_receive(exec->client, TICK_MS, &request_id, &response))
			handle_response(exec, request_id, &response);
		else if (exec->client->fd < 0 && !reconnect(exec))
			return fail(EXIT_UNAVAILABLE, "%s; submitted jobs keep running",
				    exec->client->error);
		if (*interrupted && !handle_interrupt(exec))
			return EXIT_INTERRUPTED;
		if (ferror(stdout) && !exec->stdout_closed) {
			exec->stdout_closed = true;
			cancel_all(exec, "cannot write the output");
		}
	}
	for (uint32_t i = 0; i < exec->task_count; i++)
		failed += exec->results[i].code != 0;
	if (exec->format == FORMAT_JSON)
		print_json_results(exec, 0, exec->task_count);
	else if (exec->format == FORMAT_TABLE)
		exec_output_summary(exec->results, exec->task_count, stderr);
	return exec->cancelled ? EXIT_INTERRUPTED : failed ? EXIT_ERROR : EXIT_OK;
}

/* One that has run, and has failed by itself. */
static bool has_failed_command(const struct exec *exec)
{
	for (uint32_t i = 0; i < exec->task_count; i++)
		if (exec->results[i].code != 0 && !exec->results[i].reason[0])
			return true;
	return false;
}

static int withhold_input(const struct command_context *ctx, struct job_stdin *input)
{
	input->is_withheld = standard_input_is_pending(ctx->line);
	const int code = standard_input_check_level(ctx->client, client_call, false, input);

	return code == EXIT_OK ? code : fail(code, "%s", ctx->client->error);
}

static int run_exec(struct command_context *ctx)
{
	struct exec exec = {.client = ctx->client, .format = ctx->format};

	buffer_init(&exec.plan_request, FRAME_MAX);
	job_builder_init(&exec.builder, &exec.submission.spec);
	int code = build_submission(&exec, ctx->line);
	if (code == EXIT_OK)
		code = select_workers(&exec);
	if (code == EXIT_OK)
		code = file_options_send_input(ctx->line, NULL, ctx->client,
					       &exec.submission.spec.exec_options.files);
	if (code == EXIT_OK)
		code = withhold_input(ctx, &exec.submission.spec.input);
	if (code == EXIT_OK) {
		exec.started_ms = monotonic_ms();
		code = follow_tasks(&exec);
		if (exec.submission.spec.input.is_withheld && has_failed_command(&exec))
			standard_input_advise();
	}
	for (uint32_t i = 0; i < exec.task_count; i++)
		exec_task_fini(&exec.tasks[i]);
	free(exec.tasks);
	free(exec.results);
	job_builder_fini(&exec.builder);
	here_fini(&exec.here);
	buffer_fini(&exec.plan_request);
	return code;
}

static const struct command_option options[] = {
	{.name = "--on",
	 .value = "LABEL=VALUE",
	 .help = "Run only on workers with this label",
	 .max_count = VALUES_MAX,
	 .set = add_constraint},
	{.name = "--group",
	 .value = "NAME",
	 .help = "Run only on workers of this group",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_GROUP},
	{.name = "--user",
	 .value = "NAME",
	 .help = "For admins: run as this account; root needs job_root on the worker",
	 .max_len = NAME_MAX_LEN},
	ENV_OPTION(add_env),
	HERE_OPTION,
	UPLOAD_OPTION,
	REREAD_OPTION,
	STDIN_OPTION,
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "Terminate the command where it runs longer than this, and give up after this "
		 "long if scheduling is paused or a group is full; waiting for a free slot does "
		 "not count",
	 .set = set_timeout},
	{0},
};

const struct command exec_command = {
	.name = "exec",
	.summary = "Run a command once on every matching worker",
	.description = "Each output line is prefixed with the worker's name. A busy worker runs "
		       "the command ahead of other jobs as soon as a slot is free. A worker that "
		       "is unreachable, accepts no jobs or cannot run this one counts as "
		       "failed; one that was shut down or replaced is skipped. Exits with 0 only "
		       "if the command succeeds everywhere.",
	.options = {options, json_output_options},
	.examples = {"witan exec -- uname -r", "witan exec --timeout 30s -o json -- df -h /"},
	.takes_job_command = true,
	.run = run_exec,
};

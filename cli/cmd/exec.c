/* `witan exec`: run a command on every matching worker.
 *
 * RPC_PLAN lists the workers that match, and each gets a job pinned to it (cli/job/exec_task.h). A
 * worker that is unavailable, at the start or while its job is queued, counts as failed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/base/prompt.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "cli/job/exec_task.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define REQUEST_TIMEOUT_MS 10000
#define TICK_MS            100
#define PLAN_INTERVAL_MS   2000 /* how often the workers of queued jobs are checked */
#define WORDS_MAX          64u

struct exec {
	struct client client;
	struct submit_request submission; /* with the constraints from --on */
	struct buffer command, env, constraints;
	struct buffer plan_request; /* `submission`, encoded */
	enum output_format format;
	struct exec_task *tasks;
	struct exec_result *results;
	uint32_t task_count;
	uint64_t plan_request_id; /* 0 if none is outstanding */
	int64_t next_plan_ms;
	bool cancelled;
	bool stdout_closed;
};

/* --- options --- */

struct words {
	const char *on[WORDS_MAX], *env[WORDS_MAX];
	uint32_t ons, envs;
};

static int read_flag(struct exec *exec, struct words *w, int count, char **rest, int *i)
{
	struct job_spec *task = &exec->submission.spec;
	const char *v;

	if ((v = value_of("--on", count, rest, i)) && w->ons < WORDS_MAX) {
		w->on[w->ons++] = v;
	} else if ((v = value_of("--env", count, rest, i)) && w->envs < WORDS_MAX) {
		w->env[w->envs++] = v;
	} else if ((v = value_of("--group", count, rest, i)) && strlen(v) < sizeof(task->group)) {
		memcpy(task->group, v, strlen(v) + 1);
	} else if ((v = value_of("--timeout", count, rest, i))) {
		if (text_to_duration(v, &task->timeout_ms) != OK)
			return fail(EXIT_USAGE, "--timeout takes a time like 30s, not `%s`", v);
		task->timeout_ms /= 1000;
	} else {
		return fail(EXIT_USAGE, "`witan exec` does not know `%s`: see `witan help exec`",
			    rest[*i]);
	}
	return EXIT_OK;
}

static int read_words(struct exec *exec, int count, char **rest)
{
	struct job_spec *task = &exec->submission.spec;
	struct words w = {0};
	int i = 0, code = EXIT_OK;
	bool command = false;

	for (; code == EXIT_OK && i < count && rest[i][0] == '-'; i++) {
		if (!strcmp(rest[i], "--")) {
			i++;
			command = true;
			break;
		}
		code = read_flag(exec, &w, count, rest, &i);
	}
	if (code != EXIT_OK)
		return code;
	if (i >= count)
		return fail(EXIT_USAGE, "no command: witan exec --on label=value -- COMMAND…");
	if (!command) /* its flags would be taken for ours */
		return fail(EXIT_USAGE, "a command stands behind a --: witan exec -- %s…", rest[i]);
	if (string_array_encode((const char *const *)rest + i, (uint32_t)(count - i),
				&exec->command) != OK ||
	    string_array_encode(w.env, w.envs, &exec->env) != OK ||
	    string_array_encode(w.on, w.ons, &exec->constraints) != OK)
		return fail(EXIT_USAGE, "the command is longer than %u KiB", JOB_TEXT_MAX >> 10);
	task->command = buffer_bytes(&exec->command);
	task->env = buffer_bytes(&exec->env);
	task->constraints = w.ons ? buffer_bytes(&exec->constraints) : (struct bytes){0};
	task->on_lost = ON_LOST_FAIL; /* once, and nowhere else */
	task->priority = JOB_PRIORITY_MAX;
	const char *error = job_spec_validate(task);
	if (error)
		return fail(EXIT_USAGE, "%s", error);
	return submit_request_encode(&exec->submission, &exec->plan_request) == OK
		       ? EXIT_OK
		       : fail(EXIT_USAGE, "the command is longer than %u KiB", JOB_TEXT_MAX >> 10);
}

/* --- selecting workers --- */

static bool fits(const struct table *table, uint32_t row)
{
	char text[8];

	return !strcmp(table_text(table, row, "FITS", text, sizeof(text)), "yes");
}

/* Why nothing will begin there: its state; "": it may. */
static const char *absence(const struct table *table, uint32_t row, char *out, size_t size)
{
	if (!strcmp(table_text(table, row, "STATE", out, size), "connected"))
		out[0] = '\0';
	return out;
}

static void add_task(struct exec *exec, const struct table *table, uint32_t row)
{
	struct exec_result *many = &exec->results[exec->task_count];
	struct exec_task *task = &exec->tasks[exec->task_count++];
	char id[ID_TEXT_LEN + 1], reason[sizeof(many->reason)];
	struct id node = id_none;

	table_text(table, row, "WORKER", many->name, sizeof(many->name));
	bool known = id_parse(table_text(table, row, "ID", id, sizeof(id)), &node) == OK;
	exec_task_init(task, many, node, &exec->submission, exec->format != FORMAT_TABLE);
	if (!known)
		exec_task_fail(task, "it has no id");
	else if (absence(table, row, reason, sizeof(reason))[0])
		exec_task_fail(task, reason);
}

static int select_workers(struct exec *exec)
{
	char text[8];
	struct bytes body;
	struct table table;
	int code = client_call(&exec->client, RPC_PLAN, id_none, buffer_bytes(&exec->plan_request),
			       REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", exec->client.error);
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count && !table_text(&table, 0, "FITS", text, sizeof(text))[0]) {
		table_fini(&table);
		return fail(EXIT_ERROR, "the director is of an earlier version: it can not say who "
					"matches");
	}
	if (table.row_count >= JOB_LISTING_ROWS_MAX && fits(&table, table.row_count - 1)) {
		table_fini(&table);
		return fail(EXIT_USAGE,
			    "more than %u workers match: say which with --on, some at a time",
			    JOB_LISTING_ROWS_MAX - 1);
	}
	exec->tasks = calloc(table.row_count + 1, sizeof(*exec->tasks));
	exec->results = calloc(table.row_count + 1, sizeof(*exec->results));
	must(exec->tasks && exec->results);
	for (uint32_t row = 0; row < table.row_count; row++)
		if (fits(&table, row))
			add_task(exec, &table, row);
	table_fini(&table);
	return exec->task_count ? EXIT_OK
				: fail(EXIT_UNAVAILABLE,
				       "no worker matches: `witan plan` with the same --on "
				       "says what each has");
}

/* --- following the tasks --- */

static bool is_queued(const struct exec_task *task)
{
	return !id_is_none(task->job) && task->attempt == 0 && !task->job_ended &&
	       !task->result->reason[0];
}

/* Cancel the task if its worker has become unavailable; otherwise report once why it is waiting. */
static void check_queued_task(struct exec_task *task, const struct table *table)
{
	char reason[sizeof(task->result->reason)];
	uint32_t row = table_find_row(table, "ID", id_text(task->node).s);

	if (row == table->row_count) {
		exec_task_cancel(task, "gone");
	} else if (absence(table, row, reason, sizeof(reason))[0]) {
		exec_task_cancel(task, reason);
	} else if (!task->wait_reported) {
		fprintf(stderr, "witan: %s: it waits: %s\n", task->result->name,
			table_text(table, row, "WHY", reason, sizeof(reason)));
		task->wait_reported = true;
	}
}

static void handle_response(struct exec *exec, uint64_t request_id,
			    const struct rpc_response *response)
{
	struct table table;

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
			check_queued_task(&exec->tasks[i], &table);
	table_fini(&table);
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
	struct id_text *ids = calloc(2 * (size_t)count + 1, sizeof(*ids));

	table.cells = calloc((size_t)count * table.column_count + 1, sizeof(*table.cells));
	must(ids && table.cells);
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
		cell[3] = (struct listing_cell){.kind = CELL_U64,
						.number = (uint64_t)task->result->code};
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
		exec_task_send(&exec->tasks[i], &exec->client);
		any_active = any_active || !exec->tasks[i].done;
		any_queued = any_queued || is_queued(&exec->tasks[i]);
	}
	if (!any_queued) {
		exec->next_plan_ms = monotonic_ms() + PLAN_INTERVAL_MS;
	} else if (!exec->plan_request_id && monotonic_ms() >= exec->next_plan_ms) {
		exec->plan_request_id = client_send(&exec->client, RPC_PLAN, id_none,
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
	if (exec->cancelled || !prompt_cancel("cancel the command where it has not ended?")) {
		fprintf(stderr, "\nwitan: what has begun runs on: witan jobs\n");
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
	return client_reconnect(&exec->client, AGENT_RESTART_TIMEOUT_MS);
}

static int follow_tasks(struct exec *exec)
{
	volatile sig_atomic_t *interrupted = prompt_catch_interrupts();
	uint32_t failed = 0;

	for (print_finished(exec); send_requests(exec); print_finished(exec)) {
		struct rpc_response response;
		uint64_t request_id = 0;

		if (client_receive(&exec->client, TICK_MS, &request_id, &response))
			handle_response(exec, request_id, &response);
		else if (exec->client.fd < 0 && !reconnect(exec))
			return fail(EXIT_UNAVAILABLE, "%s; what has begun runs on",
				    exec->client.error);
		if (*interrupted && !handle_interrupt(exec))
			return EXIT_INTERRUPTED;
		if (ferror(stdout) && !exec->stdout_closed) {
			exec->stdout_closed = true;
			cancel_all(exec, "its output can not be written any more");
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

static int run(struct exec *exec, const struct config *config)
{
	int code = client_open(&exec->client, config);

	if (code != EXIT_OK)
		return fail(code, "%s", exec->client.error);
	code = select_workers(exec);
	if (code == EXIT_OK)
		code = follow_tasks(exec);
	for (uint32_t i = 0; i < exec->task_count; i++)
		exec_task_fini(&exec->tasks[i]);
	free(exec->tasks);
	free(exec->results);
	return code;
}

int exec_command(int argc, char **argv)
{
	struct exec exec = {.client.fd = -1};
	struct buffer *const texts[] = {&exec.command, &exec.env, &exec.constraints,
					&exec.plan_request};
	struct config config;
	char **rest = NULL;
	int count = 0;
	int code = client_settings(&config, argc, argv, &rest, &count);

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		buffer_init(texts[i], FRAME_MAX);
	if (code == EXIT_OK)
		code = show_flag(&count, rest, &exec.format);
	if (code == EXIT_OK && (exec.format == FORMAT_WIDE || exec.format == FORMAT_NAME))
		code = fail(EXIT_USAGE, "`witan exec` takes -o json or jsonl");
	if (code == EXIT_OK)
		code = read_words(&exec, count, rest);
	if (code == EXIT_OK)
		code = run(&exec, &config);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		buffer_fini(texts[i]);
	client_close(&exec.client);
	free(rest);
	return code;
}

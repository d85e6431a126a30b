/* `witan status`: a summary of the local node, and the cluster's problems. */
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/client/problem_reader.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/director_row.h"
#include "cli/format/listing_reader.h"
#include "cli/format/problem_text.h"
#include "cli/format/render_json.h"
#include "cli/view/status_view.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/api/holders.h"
#include "sched/shared/api/problem_listing.h"
#include "sched/shared/proto/messages/self_test.h"

#define ROLE_TIMEOUT_MS 2000 /* short, because the other fields are useful without it */

struct cluster_status {
	char state[256], held[256];
	const struct problem_description *health;
};

static void ask_scheduler(struct client *c, uint64_t members, struct cluster_status *out)
{
	enum health_condition condition = CONDITION_NO_DIRECTOR;
	struct bytes body;

	if (client_call(c, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS, ROLE_TIMEOUT_MS,
			&body) == EXIT_OK) {
		(void)row_text(body, 0, director_columns[DIRECTOR_STATE].name, out->state,
			       sizeof(out->state));
		(void)row_text(body, 0, director_columns[DIRECTOR_HELD].name, out->held,
			       sizeof(out->held));
		condition = director_row_condition(body, members);
	} else {
		snprintf(out->state, sizeof(out->state), "not known here: %.200s", c->error);
	}
	out->health = health_describe(condition);
}

static struct listing_cell read_cell(const struct table *status, enum status_column id)
{
	return column_read(status, 0, &status_columns[id]);
}

static void fill_cell(struct table *status, enum status_column id, const char *text, bool replace)
{
	const uint32_t index = table_find_column(status, status_columns[id].name);

	if (index < status->column_count && text[0] &&
	    (replace || status->cells[index].kind == CELL_NIL))
		status->cells[index] =
			(struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(text)};
}

/* The status's object, with the list as its member `problems`. */
static void print_json(const struct table *status, const struct problem_list *problems,
		       enum output_format format)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE table = {0};
	json_t *object = render_json_row(status, 0);
	json_t *items = json_array();

	must_ok(problem_list_encode(problems, &encoded));
	must_ok(table_decode(buffer_bytes(&encoded), &table));
	for (uint32_t row = 0; row < table.row_count; row++)
		json_add_item(items, render_json_row(&table, row));
	json_add_member(object, "problems", items);
	render_json_line(format == FORMAT_JSON ? json_pack("[o]", object) : object, stdout);
}

/* The counts are left out if the director cannot be asked. */
static void print_view(struct command_context *ctx, const struct table *status,
		       const struct problem_list *problems)
{
	const bool has_director = read_cell(status, STATUS_DIRECTOR).text.len > 0 &&
				  !bytes_equal(read_cell(status, STATUS_HEALTH).text,
					       bytes_str(health_level_name(HEALTH_UNAVAILABLE)));
	struct bytes body;
	AUTO_BUFFER stats_body = BUFFER_INIT(FRAME_MAX); /* the next call overwrites `body` */
	AUTO_TABLE stats = {0};
	AUTO_TABLE holders = {0};

	if (has_director && client_try(ctx->client, RPC_JOB_STATS, id_none, RPC_NO_ARGUMENTS,
				       ROLE_TIMEOUT_MS, &body) == EXIT_OK) {
		must_ok(buffer_append(&stats_body, body));
		stats = table_decode_or_empty(buffer_bytes(&stats_body));
	}
	if (stats.row_count > 0 &&
	    client_try(ctx->client, RPC_HOLDERS, id_none,
		       ARGUMENTS(holders_query_encode, &(struct holders_query){0}), ROLE_TIMEOUT_MS,
		       &body) == EXIT_OK)
		holders = table_decode_or_empty(body);
	view_status(&ctx->screen, &(struct status_view){status, &stats, problems, &holders});
}

static void print_with_problems(struct command_context *ctx, const struct table *status)
{
	const bool is_scheduler =
		bytes_equal(read_cell(status, STATUS_ROLE).text, BYTES(ROLE_TEXT_SCHEDULER));
	AUTO_PROBLEMS problems = {0};

	(void)problem_reader_read(ctx->client, is_scheduler, ROLE_TIMEOUT_MS, &problems);

	if (command_screen(ctx)) {
		print_view(ctx, status, &problems);
	} else if (output_format_is_table(ctx->format)) {
		render_table(status, ctx->format, true);
		problem_text_print(&problems);
	} else {
		print_json(status, &problems, ctx->format);
	}
}

/* Only schedulers know the cluster's state and health. If the local node leaves them empty, fill
 * them in from a scheduler, or else with the error. An unavailable cluster outranks a problem that
 * only degrades this node. */
static void print_status(struct command_context *ctx, struct table *status)
{
	struct cluster_status cluster = {0};

	if (status->row_count > 0 && read_cell(status, STATUS_STATE).text.len == 0) {
		ask_scheduler(ctx->client, read_cell(status, STATUS_MEMBERS).number, &cluster);
		const bool is_worse = cluster.health->level == HEALTH_UNAVAILABLE &&
				      bytes_equal(read_cell(status, STATUS_HEALTH).text,
						  bytes_str(health_level_name(HEALTH_DEGRADED)));

		fill_cell(status, STATUS_STATE, cluster.state, false);
		fill_cell(status, STATUS_HELD, cluster.held, false);
		fill_cell(status, STATUS_HEALTH, health_level_name(cluster.health->level),
			  is_worse);
		fill_cell(status, STATUS_PROBLEM, cluster.health->problem, is_worse);
	}
	if (status->row_count == 0 || ctx->format == FORMAT_CSV || ctx->format == FORMAT_NAME)
		render_table(status, ctx->format, true);
	else
		print_with_problems(ctx, status);
}

/* For readiness probes. Depends on the local node only. */
static int check_ready(const struct table *status)
{
	const struct listing_cell ready = read_cell(status, STATUS_READY);
	const struct bytes result = read_cell(status, STATUS_SELF_TEST).text;
	const struct bytes detail = read_cell(status, STATUS_SELF_TEST_DETAIL).text;
	const struct bytes problem = read_cell(status, STATUS_HEALTH_PROBLEM).text;

	if (ready.number) {
		puts("ready");
		return EXIT_OK;
	}
	if (bytes_equal(result, bytes_str(self_test_result_name(SELF_TEST_FAILED))))
		return fail(EXIT_ERROR, "not ready: %.*s", BYTES_ARG(detail));
	if (problem.len > 0)
		return fail(EXIT_ERROR, "not ready: %.*s", BYTES_ARG(problem));
	if (bytes_equal(result, BYTES(SELF_TEST_PENDING)))
		return fail(EXIT_ERROR, "not ready: the keeper has not answered");
	if (bytes_equal(read_cell(status, STATUS_ROLE).text, BYTES(ROLE_TEXT_MEMBER)))
		return fail(EXIT_NO_DIRECTOR,
			    "not ready: the node has not joined the cluster; see `witan doctor`");
	return fail(EXIT_NO_DIRECTOR,
		    "not ready: the node has not reached a director; see `witan doctor`");
}

static int run_status(struct command_context *ctx)
{
	AUTO_BUFFER copy = BUFFER_INIT(FRAME_MAX); /* the next call overwrites `body` */
	AUTO_TABLE status = {0};
	struct bytes body;
	int code = client_call_or_fail(ctx->client, RPC_STATUS, RPC_NO_ARGUMENTS, &body);

	if (code != EXIT_OK)
		return code;
	if (buffer_append(&copy, body) != OK || table_decode(buffer_bytes(&copy), &status) != OK)
		return fail_bad_response();
	if (option_is_set(ctx->line, "--ready"))
		code = check_ready(&status);
	else
		print_status(ctx, &status);
	return code;
}

static const struct command_option options[] = {
	{.name = "--ready",
	 .help = "Readiness probe: exit with 0 once the node has joined a cluster and, on a "
		 "worker, can start jobs; with 75 before it has joined"},
	{0},
};

const struct command status_command = {
	.name = "status",
	.summary = "Show the status of the local node, and the cluster's problems",
	.options = {options, output_options},
	.examples = {"witan status", "witan status --ready"},
	.run = run_status,
};

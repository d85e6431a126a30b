/* `witan status`: a summary of the local node. */
#include <stdio.h>
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/director_row.h"
#include "cli/format/listing_reader.h"
#include "core/base/limits.h"
#include "sched/proto/self_test.h"

#define STATUS_TIMEOUT_MS 10000
#define ROLE_TIMEOUT_MS   2000 /* short, because the other fields are useful without it */

/* Only schedulers know the cluster's state and health. If the local node leaves them empty, fill
 * them in from a scheduler, or else with the error. An unavailable cluster outranks a problem that
 * only degrades this node. */
static int fetch_status(struct client *c, struct buffer *row)
{
	char state[256], held[256], own_level[16];
	enum health_condition condition = CONDITION_NO_DIRECTOR;
	struct bytes body;
	int code = client_call(c, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, STATUS_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return code;
	if (buffer_append(row, body) != OK)
		return EXIT_ERROR;
	if (!row_text(body, 0, "state", state, sizeof(state)) || state[0])
		return EXIT_OK;
	(void)row_text(body, 0, "health", own_level, sizeof(own_level));
	held[0] = '\0';
	if (client_call(c, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS, ROLE_TIMEOUT_MS,
			&body) == EXIT_OK) {
		(void)row_text(body, 0, "STATE", state, sizeof(state));
		(void)row_text(body, 0, "HELD", held, sizeof(held));
		condition =
			director_row_condition(body, row_number(buffer_bytes(row), 0, "members"));
	} else {
		snprintf(state, sizeof(state), "not known here: %.200s", c->error);
	}
	const struct health_description *health = health_describe(condition);
	const bool is_worse = health->level == HEALTH_UNAVAILABLE &&
			      strcmp(own_level, health_level_name(HEALTH_DEGRADED)) == 0;
	const struct row_default defaults[] = {
		{"state", state, false},
		{"held", held, false},
		{"health", health_level_name(health->level), is_worse},
		{"problem", health->problem, is_worse},
		{0}};
	struct buffer local_row = *row;
	buffer_init(row, FRAME_MAX);
	enum err err = row_fill_defaults(buffer_bytes(&local_row), defaults, row);
	buffer_fini(&local_row);
	return err == OK ? EXIT_OK : EXIT_ERROR;
}

/* For readiness probes. Depends on the local node only. */
static int check_ready(struct client *c)
{
	char result[16], detail[SELF_TEST_DETAIL_MAX];
	struct table table;
	struct bytes body;
	int code = client_call(c, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, STATUS_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	const struct listing_cell ready = table_get(&table, 0, "ready");
	table_fini(&table);
	if (ready.kind != CELL_BOOL)
		return fail(EXIT_ERROR, "the running node is too old for --ready; restart it");
	if (ready.number) {
		puts("ready");
		return EXIT_OK;
	}
	(void)row_text(body, 0, "self_test", result, sizeof(result));
	(void)row_text(body, 0, "self_test_detail", detail, sizeof(detail));
	if (strcmp(result, self_test_result_name(SELF_TEST_FAILED)) == 0)
		return fail(EXIT_ERROR, "not ready: %s", detail);
	if (strcmp(result, SELF_TEST_PENDING) == 0)
		return fail(EXIT_ERROR, "not ready: the keeper has not answered");
	return fail(EXIT_NO_DIRECTOR,
		    "not ready: the node has not reached a director; see `witan doctor`");
}

static int run_status(struct command_context *ctx)
{
	struct client *c = ctx->client;
	struct buffer row;

	if (option_is_set(ctx->line, "--ready"))
		return check_ready(c);
	buffer_init(&row, FRAME_MAX);
	int code = fetch_status(c, &row);
	if (code == EXIT_OK)
		code = render_listing(buffer_bytes(&row), ctx->format, true);
	else
		fail(code, "%s", c->error[0] ? c->error : BAD_RESPONSE_MESSAGE);
	buffer_fini(&row);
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
	.summary = "Show the status of the local node",
	.options = {options, output_options},
	.examples = {"witan status", "witan status --ready"},
	.run = run_status,
};

/* Starts a change to the cluster's keys and follows it. */
#include "cli/cmd/keys_common.h"

#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "core/base/text.h"

#define DEFAULT_TIMEOUT_MS 120000
/* After this long without progress, the command names a node that it is waiting for. */
#define STALL_MS 6000
/* A revocation is permanent, and an unknown name such as `db1` may begin another node's id. */
#define ID_PREFIX_MIN 8u

static int set_timeout(void *target, const char *value)
{
	uint64_t us;

	if (text_to_duration(value, &us) != OK)
		return fail(EXIT_USAGE, "--timeout takes a time like 30s or 10m, not `%s`", value);
	*(int64_t *)target = (int64_t)(us / 1000);
	return EXIT_OK;
}

const struct command_option keys_wait_options[] = {
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "Stop waiting after this time (default: 2m); the cluster carries on",
	 .set = set_timeout},
	{0},
};

int keys_fetch(struct command_context *ctx, struct bytes *encoded, struct table *nodes)
{
	int code = client_call_or_fail(ctx->client, RPC_KEYS, RPC_NO_ARGUMENTS, encoded);

	if (code == EXIT_OK && table_decode(*encoded, nodes) != OK)
		return fail(EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return code;
}

bool keys_cell_is(const struct table *nodes, uint32_t row, enum keys_column column,
		  const char *text)
{
	return bytes_equal(column_read(nodes, row, &keys_columns[column]).text, bytes_str(text));
}

int keys_report(struct command_context *ctx)
{
	struct bytes encoded;
	int code = client_call_or_fail(ctx->client, RPC_KEYS, RPC_NO_ARGUMENTS, &encoded);

	return code == EXIT_OK ? render_with_header(encoded, ctx->format, KEYS_HEADER_COLUMNS)
			       : code;
}

/* --- Waiting --- */

struct progress {
	char phase[16];
	int64_t phase_since_ms;
	bool named_laggard;
};

/* The name of a node that holds up the change, or "". */
static void find_laggard(const struct table *nodes, char name[NAME_MAX_LEN + 1])
{
	uint32_t row = table_find_row(nodes, keys_columns[KEYS_NODE_STATE].name, KEYS_NODE_PENDING);

	if (row == nodes->row_count && !keys_cell_is(nodes, 0, KEYS_MODE, KEYS_MODE_SECURE))
		row = table_find_row(nodes, keys_columns[KEYS_NODE_STATE].name, KEYS_NODE_OFFLINE);
	name[0] = '\0';
	if (row == nodes->row_count)
		return;
	const bool has_name = !keys_cell_is(nodes, row, KEYS_NODE_NAME, "");
	table_text(nodes, row, keys_columns[has_name ? KEYS_NODE_NAME : KEYS_NODE_ID].name, name,
		   NAME_MAX_LEN + 1);
}

/* Print what has changed. Returns true if the change is complete. */
static bool observe(struct progress *p, const struct keys_request *request,
		    const struct table *nodes)
{
	const bool is_last_phase = request->action == KEYS_REVOKE ||
				   keys_cell_is(nodes, 0, KEYS_ROTATION, KEYS_ROTATION_NONE);
	char laggard[NAME_MAX_LEN + 1];

	if (request->action != KEYS_REVOKE && !keys_cell_is(nodes, 0, KEYS_ROTATION, p->phase)) {
		*p = (struct progress){.phase_since_ms = monotonic_ms()};
		table_text(nodes, 0, keys_columns[KEYS_ROTATION].name, p->phase, sizeof(p->phase));
		fprintf(stderr, "%s keys\n", is_last_phase ? "retiring old" : p->phase);
	}
	find_laggard(nodes, laggard);
	const bool stalled = laggard[0] && monotonic_ms() >= p->phase_since_ms + STALL_MS;

	if (stalled && !p->named_laggard)
		fprintf(stderr, "%s has not confirmed; see its log\n", laggard);
	p->named_laggard |= stalled;
	return is_last_phase && !keys_cell_is(nodes, 0, KEYS_MODE, KEYS_MODE_SHARED) &&
	       (!laggard[0] || (stalled && request->force));
}

static int wait_for_nodes(struct command_context *ctx, const struct keys_request *request,
			  int64_t timeout_ms)
{
	struct progress progress = {.phase_since_ms = monotonic_ms()};
	struct retry retry = retry_within(RETRY_PROGRESS, timeout_ms);

	do {
		struct bytes encoded;
		AUTO_TABLE nodes = {0};
		int code = keys_fetch(ctx, &encoded, &nodes);

		if (code != EXIT_OK)
			return code;
		if (observe(&progress, request, &nodes))
			return EXIT_OK;
	} while (retry_wait(&retry));
	return fail(EXIT_TIMEOUT,
		    "the change is committed, but not every node has confirmed it yet; see `witan "
		    "keys`, or repeat the command with --force to go on without them");
}

int keys_change(struct command_context *ctx, enum keys_action action, struct id node)
{
	const struct keys_request request = {
		.action = action, .force = option_is_set(ctx->line, "--force"), .node = node};
	int64_t timeout_ms = DEFAULT_TIMEOUT_MS;
	int code = options_apply(ctx->line, &timeout_ms);

	if (code != EXIT_OK)
		return code;
	const struct bytes arguments = ARGUMENTS(keys_request_encode, &request);
	code = client_call_or_fail(ctx->client, RPC_KEYS_CHANGE, arguments, NULL);
	return code == EXIT_OK ? wait_for_nodes(ctx, &request, timeout_ms) : code;
}

/* --- Revocation --- */

/* Higher is better. A replacement often has the name of a revoked node, and a worker can name
 * itself after the id of another. */
static int match_quality(const struct table *nodes, uint32_t row, const char *text)
{
	if (strlen(text) >= ID_PREFIX_MIN &&
	    text_has_prefix(table_string(nodes, row, &keys_columns[KEYS_NODE_ID]).s, text))
		return 3;
	if (!keys_cell_is(nodes, row, KEYS_NODE_NAME, text))
		return 0;
	return keys_cell_is(nodes, row, KEYS_NODE_STATE, KEYS_NODE_REVOKED) ? 1 : 2;
}

/* Returns the number of equally good matches, and the row of one. */
static uint32_t find_node(const struct table *nodes, const char *text, uint32_t *found)
{
	uint32_t count = 0;
	int best = 1;

	for (uint32_t row = 0; text[0] && row < nodes->row_count; row++) {
		const int quality = match_quality(nodes, row, text);

		if (quality < best)
			continue;
		count = quality > best ? 1 : count + 1;
		best = quality;
		*found = row;
	}
	return count;
}

/* Without a match, `text` may be a full id. */
static int check_matches(const char *text, uint32_t matches, struct id *id)
{
	if (matches > 1)
		return fail(EXIT_USAGE, "more than one node matches `%s`; give its id", text);
	if (matches == 0 && id_parse(text, id) != OK)
		return fail(EXIT_USAGE,
			    "no node is called `%s`; see `witan keys`, and give at least %u "
			    "characters of an id, or the full id of a node that was removed",
			    text, ID_PREFIX_MIN);
	return EXIT_OK;
}

int keys_find_node(struct command_context *ctx, const char *text, struct id *id)
{
	uint32_t row = UINT32_MAX;
	struct bytes encoded;
	AUTO_TABLE nodes = {0};
	const int code = keys_fetch(ctx, &encoded, &nodes);

	if (code != EXIT_OK)
		return code;
	const uint32_t matches = find_node(&nodes, text, &row);

	*id = row_id(encoded, row, keys_columns[KEYS_NODE_ID].name);
	return check_matches(text, matches, id);
}

int keys_run_revoke(struct command_context *ctx)
{
	const char *text = ctx->line->arguments[0];
	char warning[RPC_ERROR_MAX], name[NAME_MAX_LEN + 1] = "node";
	uint32_t row = UINT32_MAX;
	struct bytes encoded;
	AUTO_TABLE nodes = {0};
	int code = keys_fetch(ctx, &encoded, &nodes);

	if (code != EXIT_OK)
		return code;
	const uint32_t matches = find_node(&nodes, text, &row);
	const bool has_ca = keys_cell_is(&nodes, row, KEYS_NODE_ROLE, "scheduler") ||
			    keys_cell_is(&nodes, row, KEYS_NODE_ROLE, "spare");
	const bool is_secure = keys_cell_is(&nodes, 0, KEYS_MODE, KEYS_MODE_SECURE);
	struct id id = row_id(encoded, row, keys_columns[KEYS_NODE_ID].name);

	if (matches == 1)
		table_text(&nodes, row, keys_columns[KEYS_NODE_NAME].name, name, sizeof(name));
	code = check_matches(text, matches, &id);
	if (code != EXIT_OK)
		return code;
	snprintf(warning, sizeof(warning),
		 "%.64s (%s) will be shut out permanently, and its running jobs will be lost.",
		 name, id_text(id).s);
	if (is_secure && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm(warning);
	if (code == EXIT_OK)
		code = keys_change(ctx, KEYS_REVOKE, id);
	if (code == EXIT_OK)
		printf("revoked %s %s\n", name, id_text(id).s);
	if (code == EXIT_OK && has_ca)
		fputs("warning: that node's disk holds the cluster's CA; wipe it, or if it was "
		      "compromised, create a new cluster\n",
		      stderr);
	return code;
}

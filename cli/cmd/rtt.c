/* `witan rtt`: estimate a round-trip time from the Vivaldi coordinates of two nodes. No packet is
 * sent between them. */
#include <stdlib.h>
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "gossip/vivaldi.h"

#define REQUEST_TIMEOUT_MS 10000
/* An estimate is rejected if its error exceeds both this and the estimate itself. */
#define ERROR_MAX_US 10000u

struct endpoint {
	char name[NAME_MAX_LEN + 1];
	struct id id;
	struct vivaldi_coordinate coordinate;
};

static int fail_unknown_node(const struct table *members, const char *name)
{
	const char **names = must_calloc(members->row_count + 1, sizeof(*names));
	char *text = must_calloc(members->row_count, NAME_MAX_LEN + 1);

	for (uint32_t i = 0; i < members->row_count; i++)
		names[i] = table_text(members, i, member_columns[MEMBER_NAME].name,
				      text + i * (NAME_MAX_LEN + 1), NAME_MAX_LEN + 1);
	const char *suggestion = suggest_closest(name, names);
	int code = suggestion ? fail(EXIT_USAGE, "there is no node `%s`: did you mean `%s`?", name,
				     suggestion)
			      : fail(EXIT_USAGE,
				     "there is no node `%s`: `witan members` lists them", name);
	free(names);
	free(text);
	return code;
}

static bool member_matches(const struct table *members, uint32_t row, const char *name)
{
	return !strcmp(table_string(members, row, &member_columns[MEMBER_NAME]).s, name) ||
	       !strcmp(table_string(members, row, &member_columns[MEMBER_ID]).s, name);
}

/* Find a member by name or id. A live member takes precedence over dead ones of the same name. */
static int find_member(const struct table *members, const char *name, struct endpoint *out)
{
	uint32_t live_count = 0, row = members->row_count;

	for (uint32_t i = 0; i < members->row_count; i++) {
		if (!member_matches(members, i, name))
			continue;
		bool is_live = member_text_is_live(
			table_string(members, i, &member_columns[MEMBER_STATE]).s);
		live_count += is_live;
		row = is_live || row == members->row_count ? i : row;
	}
	if (row == members->row_count)
		return fail_unknown_node(members, name);
	if (live_count == 0)
		return fail(EXIT_UNAVAILABLE, "node %s is unavailable: its state is %s", name,
			    table_string(members, row, &member_columns[MEMBER_STATE]).s);
	if (live_count > 1)
		return fail(EXIT_USAGE, "%u nodes are named %s; select one by id", live_count,
			    name);
	table_text(members, row, member_columns[MEMBER_NAME].name, out->name, sizeof(out->name));
	return id_parse(table_string(members, row, &member_columns[MEMBER_ID]).s, &out->id) == OK
		       ? EXIT_OK
		       : fail_bad_response();
}

static int fetch_coordinate(struct client *c, struct endpoint *endpoint)
{
	struct bytes body;
	int code = client_call(c, RPC_COORDINATE, endpoint->id, RPC_NO_ARGUMENTS,
			       REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "cannot get the coordinates of %s: %s", endpoint->name, c->error);
	return coordinate_response_decode(body, &endpoint->coordinate) == OK ? EXIT_OK
									     : fail_bad_response();
}

static int print_estimate(const struct endpoint endpoints[2], enum output_format format)
{
	static const char *const names[] = {"from",    "to",         "rtt", "within",
					    "+rtt_us", "+within_us", NULL};
	uint32_t rtt_us = vivaldi_rtt_us(&endpoints[0].coordinate, &endpoints[1].coordinate);
	uint32_t error_us = vivaldi_error_us(&endpoints[0].coordinate, &endpoints[1].coordinate);
	struct listing_builder listing;
	char rtt[16], within[16];

	if (error_us > rtt_us && error_us > ERROR_MAX_US)
		return fail(EXIT_ERROR,
			    "no estimate yet: the coordinates of %s and %s have not converged; try "
			    "again in 30 s",
			    endpoints[0].name, endpoints[1].name);
	snprintf(rtt, sizeof(rtt), "%.1f ms", rtt_us / 1000.0);
	snprintf(within, sizeof(within), "%.1f ms", error_us / 1000.0);
	listing_init(&listing, names, FRAME_MAX);
	listing_text(&listing, endpoints[0].name);
	listing_text(&listing, endpoints[1].name);
	listing_text(&listing, rtt);
	listing_text(&listing, within);
	listing_u64(&listing, rtt_us);
	listing_u64(&listing, error_us);
	return render_builder(&listing, format, false);
}

/* With one argument, the other endpoint is the local node. */
static int find_endpoints(struct command_context *ctx, struct endpoint endpoints[2])
{
	const char *const *names = ctx->line->arguments;
	char local_id[ID_TEXT_LEN + 1];
	AUTO_TABLE members = {0};
	struct bytes body;
	int code = client_call_or_fail(ctx->client, RPC_STATUS, RPC_NO_ARGUMENTS, &body);

	if (code != EXIT_OK)
		return code;
	(void)row_text(body, 0, status_columns[STATUS_ID].name, local_id, sizeof(local_id));
	code = command_fetch_members(ctx, &members);
	if (code != EXIT_OK)
		return code;
	code = find_member(&members, names[1] ? names[0] : local_id, &endpoints[0]);
	if (code == EXIT_OK)
		code = find_member(&members, names[1] ? names[1] : names[0], &endpoints[1]);
	if (code == EXIT_OK && id_equal(endpoints[0].id, endpoints[1].id))
		return fail(EXIT_USAGE, "both ends are %s; name two different nodes",
			    endpoints[0].name);
	return code;
}

static int run_rtt(struct command_context *ctx)
{
	struct endpoint endpoints[2] = {0};
	int code = find_endpoints(ctx, endpoints);

	for (int i = 0; code == EXIT_OK && i < 2; i++)
		code = fetch_coordinate(ctx->client, &endpoints[i]);
	return code == EXIT_OK ? print_estimate(endpoints, ctx->format) : code;
}

const struct command rtt_command = {
	.name = "rtt",
	.summary = "Estimate the round-trip time between two nodes",
	.description =
		"The estimate and its error margin come from network coordinates that each node "
		"derives from its gossip probes. No extra packets are sent between the two.",
	.arguments = {{.name = "NODE",
		       .help = "Node name or id; see `witan members`",
		       .kind = VALUE_MEMBER,
		       .verbatim = true},
		      {.name = "OTHER",
		       .help = "The other end (default: the local node)",
		       .kind = VALUE_MEMBER,
		       .verbatim = true,
		       .optional = true}},
	.options = {output_options},
	.examples = {"witan rtt w1", "witan rtt w1 w2"},
	.run = run_rtt,
};

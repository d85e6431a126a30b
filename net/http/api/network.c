/* Operations that describe the network: peer discovery and round-trip estimates. */
#include <string.h>

#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "gossip/vivaldi.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"

/* --- discovery --- */

static API_LISTING_SCHEMA(discovery_schema, "DiscoveryTarget", NULL, DISCOVERY_COLUMNS,
			  &discovery_view);

const struct api_operation api_discovery = {
	.id = "listDiscovery",
	.summary = "Show how this scheduler discovers its peers",
	.rpc = RPC_DISCOVERY,
	.response = &discovery_schema,
	.is_list = true,
};

/* --- round-trip time --- */

enum { FROM, TO, ENDPOINT_COUNT };

static const struct api_field endpoint_fields[] = {
	[FROM] = FIELD("from", STRING, "A member's name or id", .required = true,
		       .max = NAME_MAX_LEN),
	[TO] = FIELD("to", STRING, "That of another member", .required = true, .max = NAME_MAX_LEN),
	{0},
};
static const struct api_schema endpoint_schema = {NULL, endpoint_fields, NULL};

static API_SCHEMA(rtt_schema, "RoundTrip", NULL,
		  FIELD("rtt_us", INTEGER, "The estimate", .required = true),
		  FIELD("within_us", INTEGER,
			"Its error margin, which is large after a node starts", .required = true));

struct estimate {
	struct id nodes[ENDPOINT_COUNT];
	uint32_t matches[ENDPOINT_COUNT];
	struct vivaldi_coordinate from;
};

static void on_coordinate(struct api_call *call, struct bytes body)
{
	struct estimate *estimate = call->state;
	struct vivaldi_coordinate received;

	if (coordinate_response_decode(body, &received) != OK) {
		api_fail_bad_response(call);
	} else if (id_equal(call->node, estimate->nodes[FROM])) {
		estimate->from = received;
		call->node = estimate->nodes[TO];
		api_rpc(call, RPC_COORDINATE, OK, on_coordinate);
	} else {
		const json_int_t rtt_us = vivaldi_rtt_us(&estimate->from, &received);
		const json_int_t error_us = vivaldi_error_us(&estimate->from, &received);

		api_respond(call, json_pack("{s:I,s:I}", "rtt_us", rtt_us, "within_us", error_us));
	}
}

static void match_member(struct api_call *call, const json_t *member)
{
	struct estimate *estimate = call->state;

	if (!member_text_is_live(value_string(member, "state")))
		return;
	for (int i = 0; i < ENDPOINT_COUNT; i++) {
		const char *name = value_string(call->input, endpoint_fields[i].name);

		if (!strcmp(name, value_string(member, "name")) ||
		    !strcmp(name, value_string(member, "id"))) {
			estimate->nodes[i] = value_id(member, "id");
			estimate->matches[i]++;
		}
	}
}

/* If this returns false, the call has ended. */
static bool check_endpoints(struct api_call *call)
{
	const struct estimate *estimate = call->state;

	for (int i = 0; i < ENDPOINT_COUNT; i++) {
		const char *field = endpoint_fields[i].name;
		const char *name = value_string(call->input, field);

		if (estimate->matches[i] == 0)
			return api_fail(call, 404, field, "there is no live member `%s`", name);
		if (estimate->matches[i] > 1)
			return api_fail(call, 400, field, "`%s` is ambiguous; give the id", name);
	}
	if (id_equal(estimate->nodes[FROM], estimate->nodes[TO]))
		return api_fail(call, 400, "to", "`from` and `to` must be different nodes");
	return true;
}

static void on_members(struct api_call *call, struct bytes body)
{
	const struct estimate *estimate = call->state;
	json_auto_t *members = api_listing_sources(body, api_member_list.response);
	json_auto_t *cursor = api_listing_cursor(body);

	for (size_t i = 0; i < json_array_size(members); i++)
		match_member(call, json_array_get(members, i));
	if (!members) {
		api_fail_bad_response(call);
	} else if (cursor) {
		page_request_members(call, json_string_value(cursor), on_members);
	} else if (check_endpoints(call)) {
		(void)api_arguments(call);
		call->node = estimate->nodes[FROM];
		api_rpc(call, RPC_COORDINATE, OK, on_coordinate);
	}
}

static void get_rtt(struct api_call *call)
{
	api_state_new(call, sizeof(struct estimate), NULL);
	page_request_members(call, "", on_members);
}

const struct api_operation api_rtt = {
	.id = "getRoundTrip",
	.summary = "Estimate the round-trip time between two members",
	.handler = get_rtt,
	.rpc = RPC_COORDINATE,
	.query = &endpoint_schema,
	.response = &rtt_schema,
};

/* Sends RPC_MEMBERS to the live members, and looks for one id in their responses. */
#include "net/node/member_search.h"

#include "core/base/must.h"
#include "core/machine/respond.h"
#include "core/proto/listing_query.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/shared/api/column_reader.h"

#define ASKED_PER_POLL 128u
#define ANSWER_WAIT_US UINT64_C(2000000)
/* A client that has been silent for this long has given up. */
#define ABANDONED_US UINT64_C(5000000)

static void ask_member(struct node *n, struct id member)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], member);
	struct listing_query query = {0};
	AUTO_BUFFER view = BUFFER_INIT(NODE_RPC_SMALL_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(NODE_RPC_SMALL_MAX + LISTING_QUERY_MAX);

	id_format(n->member_search.wanted, query.worker);
	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	must_ok(listing_query_encode(RPC_MEMBERS, buffer_bytes(&view), &query, &arguments));
	const struct rpc_request request = {
		.method = RPC_MEMBERS, .hops = 1, .arguments = buffer_bytes(&arguments)};

	outbox_send_request(n->effects, &(struct peer){.id = info->id, .addr = info->addr},
			    PURPOSE_RPC, MEMBER_SEARCH_REQUEST_ID, &request);
}

static void ask_more_members(struct node *n)
{
	struct member_search *search = &n->member_search;

	for (uint32_t i = 0; i < ASKED_PER_POLL && search->unasked > 0; i++) {
		search->unasked--;
		if (!swim_next_member(n->views[VIEW_ALL], search->last_asked, 0,
				      &search->last_asked))
			continue;
		ask_member(n, search->last_asked);
		search->unanswered++;
		search->asked_us = n->now_us;
	}
}

enum member_search_result member_search_poll(struct node *n, struct id wanted)
{
	struct member_search *search = &n->member_search;

	if (id_is_none(search->wanted) || n->now_us >= search->polled_us + ABANDONED_US)
		*search = (struct member_search){.wanted = wanted,
						 .last_asked = n->identity->id,
						 .unasked = swim_size(n->views[VIEW_ALL]) - 1};
	if (!id_equal(search->wanted, wanted))
		return MEMBER_SEARCH_PENDING;
	search->polled_us = n->now_us;
	if (search->is_found) {
		search->wanted = id_none;
		return MEMBER_SEARCH_FOUND;
	}
	ask_more_members(n);
	if (search->unasked > 0 ||
	    (search->unanswered > 0 && n->now_us < search->asked_us + ANSWER_WAIT_US))
		return MEMBER_SEARCH_PENDING;
	search->wanted = id_none;
	return MEMBER_SEARCH_NOT_FOUND;
}

static bool cell_is(const struct table *members, uint32_t row, uint32_t column, const char *text)
{
	return bytes_equal(column_read(members, row, &member_columns[column]).text,
			   bytes_str(text));
}

static bool lists_as_removable(const struct table *members, struct id id)
{
	for (uint32_t row = 0; row < members->row_count; row++) {
		if (!id_equal(column_read_id(members, row, &member_columns[MEMBER_ID]), id))
			continue;
		return cell_is(members, row, MEMBER_ROLES_TEXT, node_role_name(ROLE_MEMBER)) &&
		       (cell_is(members, row, MEMBER_STATE, MEMBER_TEXT_DEAD) ||
			cell_is(members, row, MEMBER_STATE, MEMBER_TEXT_LEFT));
	}
	return false;
}

bool member_search_take_response(struct node *n, const struct event *event)
{
	struct member_search *search = &n->member_search;
	struct rpc_response response;
	AUTO_TABLE members = {0};

	if (event->frame.request_id != MEMBER_SEARCH_REQUEST_ID)
		return false;
	if (id_is_none(search->wanted))
		return true;
	if (search->unanswered > 0)
		search->unanswered--;
	if (rpc_response_decode(event->frame.body, &response) == OK && response.code == EXIT_OK &&
	    table_decode(response.body, &members) == OK &&
	    lists_as_removable(&members, search->wanted))
		search->is_found = true;
	return true;
}

/* Connections and threads for checks of other nodes. */
#include "cli/client/peer_check.h"

#include <pthread.h>
#include <stdio.h>

#include "core/base/must.h"
#include "core/proto/listing_query.h"
#include "core/proto/node_rpc.h"
#include "core/proto/view.h"

bool peer_check_connect(struct remote *remote, const struct keyring *keyring, struct addr from,
			struct addr peer)
{
	enum connect_result result =
		remote_open(remote, keyring, from, peer, PEER_CONNECT_TIMEOUT_MS);

	if (result == CONNECT_HANDSHAKE_TIMEOUT)
		result = remote_open(remote, keyring, from, peer, PEER_STALLED_TIMEOUT_MS);
	return result == CONNECT_OK;
}

bool peer_check_call(const struct keyring *keyring, struct addr from, struct addr peer,
		     enum rpc_method method, struct bytes arguments, struct buffer *response)
{
	struct remote remote;

	if (!peer_check_connect(&remote, keyring, from, peer))
		return false;
	const int code =
		remote_call(&remote, method, id_none, arguments, PEER_STALLED_TIMEOUT_MS, response);

	remote_close(&remote);
	return code == EXIT_OK;
}

/* The members of a large cluster do not fit in one response. */
bool peer_check_read_members(const struct keyring *keyring, struct addr from, struct addr peer,
			     member_page_visitor *visitor, void *context)
{
	AUTO_BUFFER view = BUFFER_INIT(NODE_RPC_SMALL_MAX);
	struct listing_query page = {0};

	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		AUTO_BUFFER arguments = BUFFER_INIT(NODE_RPC_SMALL_MAX + LISTING_QUERY_MAX);
		AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);
		AUTO_TABLE members = {0};

		must_ok(listing_query_encode(RPC_MEMBERS, buffer_bytes(&view), &page, &arguments));
		if (!peer_check_call(keyring, from, peer, RPC_MEMBERS, buffer_bytes(&arguments),
				     &listing) ||
		    table_decode(buffer_bytes(&listing), &members) != OK)
			return false;
		if (!visitor(context, &members) || members.next.len == 0)
			return true;
		snprintf(page.cursor, sizeof(page.cursor), "%.*s", BYTES_ARG(members.next));
	}
	return false;
}

struct addr peer_check_rpc_addr(const char *address)
{
	struct addr gossip;

	if (addr_parse(address, 0, &gossip) != OK)
		return (struct addr){0};
	return addr_with_port(gossip, (uint16_t)(gossip.port - (VIEW_ALL + 1) * VIEW_PORT_STEP));
}

struct call {
	void (*run)(void *check);
	void *check;
	pthread_t thread;
	bool has_thread;
};

static void *run_call(void *argument)
{
	const struct call *call = argument;

	call->run(call->check);
	return NULL;
}

void peer_check_run_all(void (*run)(void *check), void *checks, size_t check_size, uint32_t count)
{
	struct call calls[PEER_CHECKS_MAX];

	must(count <= PEER_CHECKS_MAX);
	for (uint32_t i = 0; i < count; i++) {
		struct call *call = &calls[i];

		*call = (struct call){.run = run, .check = (char *)checks + i * check_size};
		call->has_thread = pthread_create(&call->thread, NULL, run_call, call) == 0;
	}
	for (uint32_t i = 0; i < count; i++) {
		if (calls[i].has_thread)
			pthread_join(calls[i].thread, NULL);
		else
			run(calls[i].check);
	}
}

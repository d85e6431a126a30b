/* Connections and threads for checks of other nodes. */
#include "cli/client/peer_check.h"

#include <pthread.h>

#include "core/base/must.h"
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

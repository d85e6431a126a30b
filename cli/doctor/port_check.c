/* Tests TCP and UDP connectivity to a peer's gossip port. */
#include "cli/doctor/port_check.h"

#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "cli/setup/ports.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/proto/node_rpc.h"
#include "net/os/sockaddr.h"
#include "net/os/udp_port.h"
#include "net/transport/seal.h"

#define REQUEST_TIMEOUT_MS 4000 /* per request or connection; above a node's dial timeout */
#define LISTEN_ONLY_MS     500  /* only the peer sends during this time */
#define PROBE_INTERVAL_MS  200
#define PROBE_COUNT        4

/* Return whether the node received a probe. If its response is unusable, mark UDP as unchecked. */
static bool decode_received(int code, struct bytes body, const char *node_label, const char *error,
			    struct port_check *result)
{
	struct udp_check_response response;

	if (code == EXIT_OK && udp_check_response_decode(body, &response) == OK)
		return response.received;
	result->udp_checked = false;
	if (!result->error[0])
		snprintf(result->error, sizeof(result->error), "%s cannot run the check: %.100s",
			 node_label, error);
	return false;
}

static bool await_peer_result(struct remote *remote, struct port_check *result)
{
	AUTO_BUFFER body = BUFFER_INIT(128);

	int code = remote_receive(remote, REQUEST_TIMEOUT_MS, &body);
	return decode_received(code, buffer_bytes(&body), "the peer", remote->error, result);
}

/* Sends and receives probes on the gossip port when no local node is running. */
struct prober {
	int fd, announcement_fd;
	enum view view;
	struct addr peer_addr;
	struct id peer_id;
	struct seal seal;
};

static void prober_close(struct prober *prober)
{
	fd_close(prober->fd);
	fd_close(prober->announcement_fd);
	seal_fini(&prober->seal);
	free(prober);
}

static void send_probe(struct prober *prober)
{
	union sockaddr_any to;
	socklen_t len = sockaddr_from_addr(prober->peer_addr, &to);
	AUTO_BUFFER out = BUFFER_INIT(PACKET_MAX);

	must_ok(seal_encrypt(&prober->seal, prober->view, (struct bytes){0}, &out));
	(void)!sendto(prober->fd, out.data, out.len, MSG_DONTWAIT, &to.any, len);
}

static bool receive_probe(struct prober *prober)
{
	uint8_t packet[PACKET_MAX + 1];
	struct decrypted_datagram sealed;
	ssize_t n = recv(prober->fd, packet, sizeof(packet), MSG_DONTWAIT);

	return n > 0 &&
	       seal_decrypt(&prober->seal, prober->view, bytes_of(packet, (size_t)n), &sealed) ==
		       OK &&
	       id_equal(sealed.sender, prober->peer_id);
}

/* Listen for the whole of LISTEN_ONLY_MS. Returns true if a probe from the peer arrived. */
static bool listen_for_probes(struct prober *prober)
{
	int64_t deadline_ms = monotonic_ms() + LISTEN_ONLY_MS, remaining_ms;
	bool received = false;

	while ((remaining_ms = deadline_ms - monotonic_ms()) > 0) {
		struct pollfd p = {.fd = prober->fd, .events = POLLIN};
		if (poll(&p, 1, (int)remaining_ms) > 0)
			received = receive_probe(prober) || received;
	}
	return received;
}

static struct prober *prober_open(const struct port_check_local *local,
				  const struct port_check *result, struct id local_id,
				  struct id peer_id, enum view view)
{
	struct prober *prober = must_calloc(1, sizeof(*prober));
	const struct addr addr = result->local_addr;
	uint8_t random[32];

	prober->view = view;
	prober->peer_addr = result->peer_addr;
	prober->peer_id = peer_id;
	randombytes_buf(random, sizeof(random));
	seal_init(&prober->seal, local->ring, local_id, 1, random);
	prober->seal.scheduler_keyring = local->scheduler_ring;
	prober->fd =
		socket(addr.family == ADDR_V6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	prober->announcement_fd = udp_port_announce_probe(addr);
	if (prober->fd >= 0 && prober->announcement_fd >= 0 && port_is_free(SOCK_STREAM, addr) &&
	    udp_port_bind_probe(prober->fd, addr))
		return prober;
	prober_close(prober);
	return NULL;
}

/* The peer sends first. Once we have sent, a stateful firewall would admit its probes as replies
 * and hide a blocked port. */
static void check_udp_directly(const struct port_check_local *local, struct remote *remote,
			       struct id id, enum view view,
			       const struct udp_check_request *peer_request,
			       struct port_check *result)
{
	struct prober *prober = prober_open(local, result, remote->identity.id, id, view);

	if (!prober) {
		result->udp_checked = false;
		snprintf(result->error, sizeof(result->error), "cannot bind local port %u",
			 result->local_addr.port);
		return;
	}
	if (remote_send(remote, RPC_UDP_CHECK, id_none,
			ARGUMENTS(udp_check_request_encode, peer_request))) {
		result->udp_inbound_ok = listen_for_probes(prober);
		for (int i = 0; i < PROBE_COUNT; i++) {
			send_probe(prober);
			poll(NULL, 0, PROBE_INTERVAL_MS);
		}
	}
	prober_close(prober);
	result->udp_outbound_ok = await_peer_result(remote, result);
	/* The peer's probes may have gone to that node. */
	if (!port_is_free(SOCK_STREAM, result->local_addr)) {
		result->udp_checked = false;
		snprintf(result->error, sizeof(result->error), "a node started during the check");
	}
}

static void check_udp_via_node(const struct port_check_local *local, struct remote *remote,
			       struct id id, enum view view,
			       const struct udp_check_request *peer_request,
			       struct port_check *result)
{
	const struct udp_check_request local_request = {view, id, result->peer_addr};
	struct bytes body = {0};

	/* a failure shows up in await_peer_result() */
	(void)!remote_send(remote, RPC_UDP_CHECK, id_none,
			   ARGUMENTS(udp_check_request_encode, peer_request));
	int code = client_call(local->node, RPC_UDP_CHECK, id_none,
			       ARGUMENTS(udp_check_request_encode, &local_request),
			       REQUEST_TIMEOUT_MS, &body);
	result->udp_inbound_ok =
		decode_received(code, body, "the local node", local->node->error, result);
	result->udp_outbound_ok = await_peer_result(remote, result);
}

struct port_check port_check_run(const struct port_check_local *local, struct remote *remote,
				 struct id id, struct addr peer_addr, enum view view)
{
	const uint32_t step = (view + 1u) * VIEW_PORT_STEP;
	struct port_check result = {
		.local_addr = addr_with_port(local->addr, (uint16_t)(local->addr.port + step)),
		.peer_addr = addr_with_port(peer_addr, (uint16_t)(peer_addr.port + step)),
		.udp_checked = true,
	};
	const struct udp_check_request peer_request = {
		view, local->node ? local->id : remote->identity.id, result.local_addr};

	result.tcp = remote_probe(result.peer_addr, REQUEST_TIMEOUT_MS);
	if (local->node)
		check_udp_via_node(local, remote, id, view, &peer_request, &result);
	else
		check_udp_directly(local, remote, id, view, &peer_request, &result);
	return result;
}

static struct connect_hint udp_blocked_hint(struct addr from, struct addr to, const char *where)
{
	struct connect_hint hint;

	snprintf(hint.problem, sizeof(hint.problem), "udp from %s to %s is blocked",
		 addr_ip_text(from).s, addr_text(to).s);
	snprintf(hint.fix, sizeof(hint.fix), "%s: %s", where, hint_open_port(to.port, "udp").s);
	return hint;
}

bool port_check_failure(const struct port_check *result, uint32_t i, struct connect_hint *out)
{
	if (result->tcp != CONNECT_OK && i-- == 0)
		*out = hint_for_connect_error(result->tcp, result->peer_addr);
	else if (result->udp_checked && !result->udp_outbound_ok && i-- == 0)
		*out = udp_blocked_hint(result->local_addr, result->peer_addr, "There");
	else if (result->udp_checked && !result->udp_inbound_ok && i-- == 0)
		*out = udp_blocked_hint(result->peer_addr, result->local_addr, "Here");
	else
		return false;
	return true;
}

/* Makes the peer forward a request. Even a rejection proves that the request arrived. */
bool port_check_inbound_tcp(struct remote *remote, struct id id, struct addr addr, bool is_secure,
			    struct connect_hint *hint)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	const int code = remote_call(remote, is_secure ? RPC_COORDINATE : RPC_OUTPUT, id,
				     RPC_NO_ARGUMENTS, REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
		return true;
	snprintf(hint->problem, sizeof(hint->problem), "tcp from %s to %s is blocked",
		 addr_ip_text(remote->addr).s, addr_text(addr).s);
	snprintf(hint->fix, sizeof(hint->fix), "Here: %s", hint_open_port(addr.port, "tcp").s);
	return false;
}

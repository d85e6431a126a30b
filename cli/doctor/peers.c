/* Doctor's checks of other nodes: whether each is reachable, has our key, exchanges gossip traffic
 * in both directions and agrees about the time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/client/peer_check.h"
#include "cli/doctor/internal.h"
#include "cli/doctor/port_check.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/cluster_store.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"
#include "net/transport/connect_hint.h"

#define PEERS_MAX         4u /* a local problem already shows with the first few */
#define CLOCK_SKEW_MAX_MS 5000

struct checked_peer {
	struct cluster_store store;
	struct addr addr; /* has the private port once the peer has reported it */
	struct id id;
	char name[NAME_MAX_LEN + 1];
	bool is_scheduler;
	uint64_t member_count;
	int64_t clock_offset_ms; /* positive if the peer's clock is ahead */
	struct remote remote;
};

struct peer_list {
	struct checked_peer list[PEERS_MAX];
	uint32_t count; /* distinct peers that responded */
	uint32_t tried;
};

static int64_t wall_ms(void)
{
	return (int64_t)(clock_wall_us() / 1000);
}

/* --- One peer --- */

static bool fetch_peer_status(struct doctor *d, struct checked_peer *peer, const char *check)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	char text[ADDR_TEXT_LEN];
	int64_t before_ms = wall_ms();

	int code = remote_call(&peer->remote, RPC_STATUS, id_none, RPC_NO_ARGUMENTS,
			       DOCTOR_TIMEOUT_MS, &body);
	struct bytes status = buffer_bytes(&body);
	int64_t peer_clock_ms =
		(int64_t)row_number(status, 0, status_columns[STATUS_CLOCK_MS].name);
	if (peer_clock_ms > 0)
		peer->clock_offset_ms = peer_clock_ms - (before_ms + wall_ms()) / 2;
	if (code == EXIT_OK &&
	    row_text(status, 0, status_columns[STATUS_ADDRESS].name, text, sizeof(text)))
		(void)!addr_parse(text, peer->addr.port, &peer->addr);
	peer->id = row_id(status, 0, status_columns[STATUS_ID].name);
	(void)row_text(status, 0, status_columns[STATUS_NAME].name, peer->name, sizeof(peer->name));
	peer->is_scheduler =
		row_text(status, 0, status_columns[STATUS_ROLE].name, text, sizeof(text)) &&
		!strcmp(text, ROLE_TEXT_SCHEDULER);
	peer->store = cluster_store_from_status(status);
	peer->member_count = row_number(status, 0, status_columns[STATUS_MEMBERS].name);
	if (code != EXIT_OK)
		finding_failed(&d->findings, check, "There: witan doctor",
			       "status request failed: %s", peer->remote.error);
	return code == EXIT_OK;
}

static void check_store(struct doctor *d, const struct checked_peer *peer)
{
	if (d->is_scheduler && cluster_store_differs(&peer->store, d->config))
		finding_failed(
			&d->findings, "store", "give all schedulers the same [store] settings",
			"%s has store = %s, unlike this scheduler", peer->name, peer->store.name);
}

static bool check_gossip_port(struct doctor *d, struct checked_peer *peer, enum view view)
{
	const struct port_check_local local = {.ring = &d->ring,
					       .scheduler_ring = &d->scheduler_ring,
					       .addr = d->advertised_addr,
					       .node = d->node_responds ? &d->client : NULL,
					       .id = d->id};
	struct port_check result =
		port_check_run(&local, &peer->remote, peer->id, peer->addr, view);
	char check[NAME_MAX_LEN + ADDR_TEXT_LEN + 2];
	struct connect_hint hint;
	uint32_t faults = 0;

	snprintf(check, sizeof(check), "%s %s", peer->name, addr_text(result.peer_addr).s);
	for (; port_check_failure(&result, faults, &hint); faults++)
		finding_failed(&d->findings, check, hint.fix, "%s", hint.problem);
	if (!result.udp_checked)
		finding_skipped(&d->findings, check, "udp: %s", result.error);
	return faults == 0 && result.udp_checked;
}

static bool check_inbound_tcp(struct doctor *d, struct checked_peer *peer, const char *check)
{
	struct connect_hint hint;

	if (!d->node_responds || id_is_none(d->id) ||
	    port_check_inbound_tcp(&peer->remote, d->id, d->advertised_addr, d->is_secure, &hint))
		return true;
	finding_failed(&d->findings, check, hint.fix, "%s", hint.problem);
	return false;
}

static void check_connectivity(struct doctor *d, struct checked_peer *peer, const char *check)
{
	bool both_schedulers = peer->is_scheduler && d->is_scheduler;

	if (d->node_isolated) {
		finding_skipped(&d->findings, check,
				"%s responds, but cannot communicate with the local node",
				peer->name);
		return;
	}
	bool ok = check_inbound_tcp(d, peer, check);

	ok = check_gossip_port(d, peer, VIEW_ALL) && ok;
	if (both_schedulers)
		ok = check_gossip_port(d, peer, VIEW_SCHEDULERS) && ok;
	if (ok)
		finding_ok(&d->findings, check, "%s, tcp and udp both ways, members=%llu",
			   peer->name, (unsigned long long)peer->member_count);
}

/* Only needed if the local node does not respond. */
static void fetch_director_status(struct doctor *d, struct checked_peer *peer)
{
	if (d->node_responds || d->director_status.len > 0)
		return;
	d->member_count = peer->member_count;
	if (remote_call(&peer->remote, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS,
			DOCTOR_TIMEOUT_MS, &d->director_status) != EXIT_OK)
		buffer_clear(&d->director_status);
}

static bool is_already_checked(const struct peer_list *peers, const struct doctor *d,
			       const struct checked_peer *peer)
{
	if (d->node_responds && id_equal(peer->id, d->id))
		return true;
	for (uint32_t i = 0; i < peers->count; i++)
		if (id_equal(peers->list[i].id, peer->id))
			return true;
	return false;
}

static void check_peer(struct doctor *d, struct peer_list *peers, struct addr addr)
{
	struct checked_peer *peer = &peers->list[peers->count];
	struct addr_text text = addr_text(addr);
	const char *check = text.s;

	*peer = (struct checked_peer){.addr = addr};
	enum connect_result result =
		remote_open(&peer->remote, &d->ring, d->local_addr, addr, DOCTOR_TIMEOUT_MS);
	if (result != CONNECT_OK) {
		buffer_must_append(&d->reported,
				   bytes_str(hint_for_connect_error(result, addr).problem));
		buffer_must_append(&d->reported, BYTES("\n"));
	}
	if (result == CONNECT_HANDSHAKE_REJECTED && d->is_secure) {
		finding_failed(
			&d->findings, check, "start this node and read its log",
			"the node rejected our cluster key: this node has missed a key rotation or "
			"has been revoked, or that one belongs to another cluster");
	} else if (result == CONNECT_HANDSHAKE_REJECTED) {
		finding_failed(&d->findings, check, doctor_wrong_key_remedy(d),
			       "the node rejected our cluster key: it belongs to another cluster, "
			       "or the cluster was recreated");
	} else if (result != CONNECT_OK) {
		struct connect_hint hint = hint_for_connect_error(result, addr);
		finding_failed(&d->findings, check, hint.fix, "%s", hint.problem);
	} else {
		bool responded = fetch_peer_status(d, peer, check);
		bool duplicate = responded && is_already_checked(peers, d, peer);
		if (responded && !duplicate) {
			check_connectivity(d, peer, check);
			check_store(d, peer);
			fetch_director_status(d, peer);
		}
		remote_close(&peer->remote);
		peers->count += responded && !duplicate;
		if (duplicate)
			return;
	}
	peers->tried++;
}

/* --- All peers --- */

/* Add members that the local node knows. Discovery may find none: the first node has no seeds. */
static void add_members(struct doctor *d)
{
	const struct members_request request = {.view = VIEW_ALL};
	char text[ADDR_TEXT_LEN], state[32];
	struct bytes listing;
	struct addr addr;

	/* Only a few peers are checked, so one page is enough. */
	struct pages pages = {.method = RPC_MEMBERS,
			      .arguments = ARGUMENTS(members_request_encode, &request),
			      .max_rows = JOB_LISTING_ROWS_MAX,
			      .timeout_ms = DOCTOR_TIMEOUT_MS};
	if (pages_read_all(&pages, &d->client, &listing) != EXIT_OK)
		return;
	for (uint32_t row = 0;
	     d->candidate_count < PEERS_MAX + 1 &&
	     row_text(listing, row, member_columns[MEMBER_ADDRESS].name, text, sizeof(text));
	     row++)
		if (row_text(listing, row, member_columns[MEMBER_STATE].name, state,
			     sizeof(state)) &&
		    member_text_is_live(state)) {
			addr = peer_check_rpc_addr(text);
			if (!addr_is_none(addr) && !addr_equal(addr, d->advertised_addr))
				doctor_add_candidate(d, addr);
		}
}

/* The local clock counts as wrong only if it disagrees with every peer. */
static void check_clock(struct doctor *d, const struct peer_list *peers)
{
	const struct checked_peer *nearest = &peers->list[0];

	for (uint32_t i = 1; i < peers->count; i++)
		if (llabs(peers->list[i].clock_offset_ms) < llabs(nearest->clock_offset_ms))
			nearest = &peers->list[i];
	long long ms = nearest->clock_offset_ms;
	if (llabs(ms) <= CLOCK_SKEW_MAX_MS)
		finding_ok(&d->findings, "clock", "in sync with %s", nearest->name);
	else
		finding_failed(&d->findings, "clock", "sudo timedatectl set-ntp true",
			       "%lld s %s the clock of %s", llabs(ms) / 1000,
			       ms > 0 ? "behind" : "ahead of", nearest->name);
}

static void check_join(struct doctor *d, const struct peer_list *peers)
{
	char fix[96];

	if (!d->node_responds || d->member_count > 1)
		return;
	snprintf(fix, sizeof(fix), "fix the failures above, or see %s", doctor_log_command(d).s);
	finding_failed(&d->findings, "joined", fix,
		       "the node has not joined, although %s is reachable", peers->list[0].name);
}

void doctor_check_peers(struct doctor *d)
{
	struct peer_list *peers = must_calloc(1, sizeof(*peers));

	if (d->node_responds)
		add_members(d);
	for (uint32_t i = 0; i < d->candidate_count && peers->tried < PEERS_MAX; i++)
		check_peer(d, peers, d->candidates[i]);
	if (peers->count > 0) {
		check_clock(d, peers);
		check_join(d, peers);
	}
	free(peers);
}

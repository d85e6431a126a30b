/* Looks for a running node with this agent's identity. */
#include "cli/client/clone_check.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/client/last_start.h"
#include "cli/client/peer_check.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/proto/listing_query.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "net/os/data_dir.h"

#define PEERS_ASKED_MAX 8u

struct peer_query {
	const struct loop_options *agent;
	struct addr peer; /* none for the query that tries `previous` */
	struct addr previous;
	struct addr found;
};

static bool has_our_id(const struct loop_options *agent, struct addr addr)
{
	struct remote remote;

	if (!peer_check_connect(&remote, agent->keyring, agent->addr, addr))
		return false;
	const bool same = id_equal(remote.channel.peer_hello.id, agent->identity->id);
	remote_close(&remote);
	return same;
}

/* The RPC address of `id` in a listing of the view `all`, or the zero address. */
static struct addr member_addr(struct bytes listing, struct id id)
{
	AUTO_TABLE table = {0};

	if (table_decode(listing, &table) != OK)
		return (struct addr){0};
	const uint32_t row = table_find_row(&table, member_columns[MEMBER_ID].name, id_text(id).s);

	if (row >= table.row_count)
		return (struct addr){0};
	return peer_check_rpc_addr(table_string(&table, row, &member_columns[MEMBER_ADDRESS]).s);
}

/* The address at which `peer` lists our id, or the zero address. */
static struct addr ask_peer(const struct loop_options *agent, struct addr peer)
{
	struct listing_query query = {0};
	AUTO_BUFFER view = BUFFER_INIT(NODE_RPC_SMALL_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(NODE_RPC_SMALL_MAX + LISTING_QUERY_MAX);
	AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);
	struct addr addr = {0};
	struct remote remote;

	if (remote_open(&remote, agent->keyring, agent->addr, peer, PEER_CONNECT_TIMEOUT_MS) !=
	    CONNECT_OK)
		return addr;
	id_format(agent->identity->id, query.worker);
	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	must_ok(listing_query_encode(RPC_MEMBERS, buffer_bytes(&view), &query, &arguments));
	if (remote_call(&remote, RPC_MEMBERS, id_none, buffer_bytes(&arguments),
			PEER_CONNECT_TIMEOUT_MS, &listing) == EXIT_OK)
		addr = member_addr(buffer_bytes(&listing), agent->identity->id);
	remote_close(&remote);
	return addr;
}

static void run_query(void *argument)
{
	struct peer_query *query = argument;
	struct addr addr = query->previous;

	if (!addr_is_none(query->peer)) {
		addr = ask_peer(query->agent, query->peer);
		if (addr_is_none(addr) || addr_equal(addr, query->previous))
			return;
	}
	if (has_our_id(query->agent, addr))
		query->found = addr;
}

/* Tries the previous address, and those at which the saved peers list our id. */
static struct addr find_original(const struct loop_options *agent, const struct last_start *last)
{
	const uint32_t count = 1 + MIN(last->view.peer_count, PEERS_ASKED_MAX);
	struct peer_query queries[1 + PEERS_ASKED_MAX];

	for (uint32_t i = 0; i < count; i++) {
		queries[i] = (struct peer_query){.agent = agent, .previous = last->advertised};
		if (i > 0)
			queries[i].peer = last->view.peers[i - 1];
	}
	peer_check_run_all(run_query, queries, sizeof(*queries), count);
	for (uint32_t i = 0; i < count; i++)
		if (!addr_is_none(queries[i].found))
			return queries[i].found;
	return (struct addr){0};
}

static void log_refusal(const struct loop_options *agent, struct addr original)
{
	char text[PATH_MAX + 400];

	snprintf(text, sizeof(text),
		 "another node runs with this identity: id=%s addr=%s; not starting, because %s is "
		 "a copy of its data directory; to add this machine as a new node, empty that "
		 "directory and join again; to move the node here, stop the other one first",
		 id_text(agent->identity->id).s, addr_text(original).s, agent->root);
	agent->log(agent->log_context, LOG_LEVEL_ERROR, clock_wall_us(), "", text);
}

static struct address_choice current_choice(const struct loop_options *agent,
					    const struct last_start *last)
{
	const bool has_moved = !addr_is_none(last->addr) && !addr_ip_equal(last->addr, agent->addr);

	return (struct address_choice){.is_inherited = last->choice.is_inherited && !has_moved,
				       .is_selected =
					       agent->config->private_ip_selector[0] != '\0'};
}

static bool check_and_record(const struct loop_options *agent, const struct last_start *last)
{
	const struct addr advertised = config_advertised(agent->config, agent->addr);
	const struct address_choice choice = current_choice(agent, last);
	/* Both addresses count, because a clone inherits advertise_ip. */
	const bool is_unchanged =
		addr_equal(last->advertised, advertised) && addr_equal(last->addr, agent->addr);

	/* A second agent on the same directory is no clone, and must not be told to empty it. Opening
	 * the directory reports that mistake. */
	if ((is_unchanged && choice.is_selected == last->choice.is_selected) ||
	    data_dir_is_locked(agent->root))
		return true;
	if (!is_unchanged && !addr_is_none(last->advertised)) {
		const struct addr original = find_original(agent, last);

		if (!addr_is_none(original)) {
			log_refusal(agent, original);
			return false;
		}
	}
	last_start_write(agent->root, advertised, agent->addr, choice);
	return true;
}

bool clone_check_passes(const struct loop_options *agent)
{
	struct last_start last = last_start_read(agent->root);
	const bool passes = check_and_record(agent, &last);

	last_start_fini(&last);
	return passes;
}

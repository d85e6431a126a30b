/* Looks for a running node with this agent's identity. */
#include "cli/client/clone_check.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/client/remote.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/proto/listing_query.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "gossip/persist_codec.h"

/* Covers one lost SYN. A node that moved starts this much later if its old address is silent. */
#define TIMEOUT_MS 1200
/* For an original that accepts the connection but stalls, as a VM may during a snapshot. */
#define STALLED_TIMEOUT_MS 5000
#define PEERS_ASKED_MAX    8u
/* "ADVERTISED ADDR\n" */
#define RECORD_MAX (2 * ADDR_TEXT_LEN + 2)

struct peer_query {
	const struct loop_options *agent;
	struct addr peer;
	struct addr previous; /* the main thread tries this address */
	struct addr found;
	pthread_t thread;
	bool started;
};

static bool has_our_id(const struct loop_options *agent, struct addr addr)
{
	struct remote remote;
	enum connect_result result =
		remote_open(&remote, agent->keyring, agent->addr, addr, TIMEOUT_MS);

	if (result == CONNECT_HANDSHAKE_TIMEOUT)
		result =
			remote_open(&remote, agent->keyring, agent->addr, addr, STALLED_TIMEOUT_MS);
	if (result != CONNECT_OK)
		return false;
	const bool same = id_equal(remote.channel.peer_hello.id, agent->identity->id);
	remote_close(&remote);
	return same;
}

/* The RPC address of `id` in a listing of the view `all`, or the zero address. */
static struct addr member_addr(struct bytes listing, struct id id)
{
	char text[ADDR_TEXT_LEN] = "";
	AUTO_TABLE table = {0};
	struct addr addr;

	if (table_decode(listing, &table) != OK)
		return (struct addr){0};
	const uint32_t row = table_find_row(&table, member_columns[MEMBER_ID].name, id_text(id).s);

	if (row < table.row_count)
		table_text(&table, row, "address", text, sizeof(text));
	if (addr_parse(text, 0, &addr) != OK)
		return (struct addr){0};
	return addr_with_port(addr, (uint16_t)(addr.port - (VIEW_ALL + 1) * VIEW_PORT_STEP));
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

	if (remote_open(&remote, agent->keyring, agent->addr, peer, TIMEOUT_MS) != CONNECT_OK)
		return addr;
	id_format(agent->identity->id, query.worker);
	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	must_ok(listing_query_encode(RPC_MEMBERS, buffer_bytes(&view), &query, &arguments));
	if (remote_call(&remote, RPC_MEMBERS, id_none, buffer_bytes(&arguments), TIMEOUT_MS,
			&listing) == EXIT_OK)
		addr = member_addr(buffer_bytes(&listing), agent->identity->id);
	remote_close(&remote);
	return addr;
}

static void *run_query(void *argument)
{
	struct peer_query *query = argument;
	const struct addr addr = ask_peer(query->agent, query->peer);

	if (!addr_is_none(addr) && !addr_equal(addr, query->previous) &&
	    has_our_id(query->agent, addr))
		query->found = addr;
	return NULL;
}

/* Empty if the file is missing or damaged. */
static struct saved_view read_saved_view(const char *data_dir)
{
	struct saved_view saved = {0};
	char path[PATH_MAX];
	AUTO_BUFFER file = BUFFER_INIT(FRAME_MAX);

	snprintf(path, sizeof(path), "%s/gossip/%s", data_dir, view_name(VIEW_ALL));
	if (file_read(path, &file) == OK)
		(void)!saved_view_decode(buffer_bytes(&file), &saved);
	return saved;
}

/* The queries run in parallel, because every address is silent after a network is renumbered. */
static struct addr find_original(const struct loop_options *agent, struct addr previous)
{
	struct saved_view saved = read_saved_view(agent->root);
	const uint32_t count =
		saved.peer_count < PEERS_ASKED_MAX ? saved.peer_count : PEERS_ASKED_MAX;
	struct peer_query queries[PEERS_ASKED_MAX];

	for (uint32_t i = 0; i < count; i++) {
		struct peer_query *query = &queries[i];

		*query = (struct peer_query){
			.agent = agent, .peer = saved.peers[i], .previous = previous};
		query->started = pthread_create(&query->thread, NULL, run_query, query) == 0;
	}
	struct addr found = has_our_id(agent, previous) ? previous : (struct addr){0};
	for (uint32_t i = 0; i < count; i++) {
		if (queries[i].started)
			pthread_join(queries[i].thread, NULL);
		if (addr_is_none(found))
			found = queries[i].found;
	}
	saved_view_fini(&saved);
	return found;
}

/* A second agent on the same directory is no clone, and must not be told to empty it. Opening the
 * directory reports that mistake. */
static bool is_locked(const char *data_dir)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/lock", data_dir);
	AUTO_FD fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return false;
	return flock(fd, LOCK_SH | LOCK_NB) != 0;
}

static void record_path(const char *data_dir, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s/node.address", data_dir);
}

static void read_record(const char *path, char out[RECORD_MAX])
{
	AUTO_BUFFER file = BUFFER_INIT(RECORD_MAX - 1);

	memset(out, 0, RECORD_MAX);
	if (file_read(path, &file) == OK && file.len > 0)
		memcpy(out, file.data, file.len);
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

bool clone_check_passes(const struct loop_options *agent)
{
	char path[PATH_MAX], recorded[RECORD_MAX], current[RECORD_MAX];
	struct addr previous, original = {0};

	record_path(agent->root, path);
	/* Both addresses count, because a clone inherits advertise_ip. */
	snprintf(current, sizeof(current), "%s %s\n",
		 addr_text(config_advertised(agent->config, agent->addr)).s,
		 addr_text(agent->addr).s);
	read_record(path, recorded);
	if (strcmp(recorded, current) == 0 || is_locked(agent->root))
		return true;
	recorded[strcspn(recorded, " ")] = '\0';
	if (addr_parse(recorded, 0, &previous) == OK)
		original = find_original(agent, previous);
	if (!addr_is_none(original)) {
		log_refusal(agent, original);
		return false;
	}
	/* A node must start on a full disk. If this fails, the next start tries again. */
	(void)!file_write(path, bytes_str(current), 0600, (gid_t)-1);
	return true;
}

struct last_start clone_check_last_start(const char *data_dir)
{
	char path[PATH_MAX], recorded[RECORD_MAX];
	struct saved_view saved = read_saved_view(data_dir);
	struct last_start last = {.had_peers = saved.peer_count > 0};

	saved_view_fini(&saved);
	record_path(data_dir, path);
	read_record(path, recorded);
	recorded[strcspn(recorded, "\n")] = '\0';
	const char *space = strchr(recorded, ' ');

	if (!space || addr_parse(space + 1, 0, &last.addr) != OK)
		return (struct last_start){0};
	return last;
}

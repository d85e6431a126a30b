/* Asks a cluster for its versions and its state level. */
#include "cli/setup/upgrade_check.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/files.h"
#include "cli/client/last_start.h"
#include "cli/client/remote.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/release.h"
#include "core/proto/status_values.h"
#include "core/proto/view.h"

#define RECORD_FILE "node.release"
#define RECORD      WITAN_VERSION "\n"

/* Covers one lost SYN. */
#define CONNECT_TIMEOUT_MS 1200
/* A peer that accepts the connection is running, and may only be busy. */
#define ANSWER_TIMEOUT_MS 4000
/* No further peers are tried after this time. */
#define SEARCH_MS     3000
#define PEERS_AT_ONCE 16u

/* --- Asking one peer --- */

/* Appends the response. */
static bool ask(const struct upgrade_query *query, struct addr peer, enum rpc_method method,
		struct bytes arguments, struct buffer *response)
{
	struct remote remote;
	enum connect_result result =
		remote_open(&remote, query->keyring, query->from, peer, CONNECT_TIMEOUT_MS);

	if (result == CONNECT_HANDSHAKE_TIMEOUT)
		result = remote_open(&remote, query->keyring, query->from, peer, ANSWER_TIMEOUT_MS);
	if (result != CONNECT_OK)
		return false;
	const int code =
		remote_call(&remote, method, id_none, arguments, ANSWER_TIMEOUT_MS, response);

	remote_close(&remote);
	return code == EXIT_OK;
}

static bool has_director(struct bytes status)
{
	char name[NAME_MAX_LEN + 1];

	return row_text(status, 0, status_columns[STATUS_DIRECTOR].name, name, sizeof(name)) &&
	       name[0];
}

static struct table_string member_cell(const struct table *members, uint32_t row,
				       enum member_column column)
{
	return table_string(members, row, &member_columns[column]);
}

/* What the member list says of the nodes that are alive. Rows that are missing are `row_count`. */
struct census {
	uint32_t too_old_count;
	uint32_t too_old_row;
	uint32_t earlier_scheduler_row; /* of a scheduler that does not run this release yet */
	uint32_t upgraded_scheduler_row;
};

static struct census take_census(const struct table *members, struct id self)
{
	struct census census = {.too_old_row = members->row_count,
				.earlier_scheduler_row = members->row_count,
				.upgraded_scheduler_row = members->row_count};

	for (uint32_t row = 0; row < members->row_count; row++) {
		const struct table_string version = member_cell(members, row, MEMBER_VERSION);

		if (strcmp(member_cell(members, row, MEMBER_STATE).s, MEMBER_TEXT_ALIVE) != 0 ||
		    strcmp(member_cell(members, row, MEMBER_ID).s, id_text(self).s) == 0)
			continue;
		if (release_is_too_old(version.s)) {
			census.too_old_count++;
			census.too_old_row = MIN(census.too_old_row, row);
		}
		if (!strstr(member_cell(members, row, MEMBER_ROLES_TEXT).s, ROLE_TEXT_SCHEDULER))
			continue;
		if (strverscmp(version.s, WITAN_VERSION) < 0)
			census.earlier_scheduler_row = row;
		else
			census.upgraded_scheduler_row = row;
	}
	return census;
}

/* Only schedulers know the level. Returns 0 if `row` is missing, or that node does not tell. */
static uint64_t ask_level(const struct upgrade_query *query, const struct table *members,
			  uint32_t row)
{
	AUTO_BUFFER status = BUFFER_INIT(FRAME_MAX);
	struct addr addr;

	if (row == members->row_count ||
	    addr_parse(member_cell(members, row, MEMBER_ADDRESS).s, 0, &addr) != OK)
		return 0;
	addr = addr_with_port(addr, (uint16_t)(addr.port - (VIEW_ALL + 1) * VIEW_PORT_STEP));
	/* A scheduler that has only just joined has no director, and an empty state. */
	if (!ask(query, addr, RPC_STATUS, RPC_NO_ARGUMENTS, &status) ||
	    !has_director(buffer_bytes(&status)))
		return 0;
	return row_number(buffer_bytes(&status), 0, status_columns[STATUS_SCHEMA_VERSION].name);
}

enum upgrade_verdict upgrade_check_peer(const struct upgrade_query *query, struct addr peer,
					char reason[UPGRADE_REASON_MAX])
{
	AUTO_BUFFER view = BUFFER_INIT(NODE_RPC_SMALL_MAX);
	AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE members = {0};

	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	if (!ask(query, peer, RPC_MEMBERS, buffer_bytes(&view), &listing) ||
	    table_decode(buffer_bytes(&listing), &members) != OK)
		return UPGRADE_NO_ANSWER;
	const struct census census = take_census(&members, query->self);

	if (census.too_old_count > 0) {
		/* A director of this release refuses them already, so this start changes nothing. */
		if (census.earlier_scheduler_row == members.row_count &&
		    ask_level(query, &members, census.upgraded_scheduler_row) >=
			    RELEASE_OLDEST_LEVEL)
			return UPGRADE_ALLOWED;
		snprintf(reason, UPGRADE_REASON_MAX,
			 "%u running node(s) are older than " RELEASE_OLDEST_PEER
			 ", such as %.63s with %.32s; " UPGRADE_REMEDY,
			 census.too_old_count,
			 member_cell(&members, census.too_old_row, MEMBER_NAME).s,
			 member_cell(&members, census.too_old_row, MEMBER_VERSION).s);
		return UPGRADE_REFUSED;
	}
	const uint64_t level = ask_level(query, &members, census.earlier_scheduler_row);

	if (level == 0 || level >= RELEASE_OLDEST_LEVEL)
		return UPGRADE_ALLOWED;
	snprintf(reason, UPGRADE_REASON_MAX,
		 "the cluster runs at state level %u, and this release needs %u; " LEVEL_REMEDY,
		 (unsigned)level, RELEASE_OLDEST_LEVEL);
	return UPGRADE_REFUSED;
}

/* --- Asking the saved peers --- */

struct peer_check {
	const struct upgrade_query *query;
	struct addr peer;
	pthread_t thread;
	bool has_thread;
	enum upgrade_verdict verdict;
	char reason[UPGRADE_REASON_MAX];
};

static void *run_check(void *argument)
{
	struct peer_check *check = argument;

	check->verdict = upgrade_check_peer(check->query, check->peer, check->reason);
	return NULL;
}

/* In parallel, because a machine that is off takes the whole timeout. One refusal decides. */
static enum upgrade_verdict check_peers(const struct upgrade_query *query, const struct addr *peers,
					uint32_t count, char reason[UPGRADE_REASON_MAX])
{
	struct peer_check checks[PEERS_AT_ONCE];
	enum upgrade_verdict verdict = UPGRADE_NO_ANSWER;

	for (uint32_t i = 0; i < count; i++) {
		struct peer_check *check = &checks[i];

		*check = (struct peer_check){.query = query, .peer = peers[i]};
		check->has_thread = pthread_create(&check->thread, NULL, run_check, check) == 0;
		if (!check->has_thread)
			run_check(check);
	}
	for (uint32_t i = 0; i < count; i++) {
		if (checks[i].has_thread)
			pthread_join(checks[i].thread, NULL);
		if (checks[i].verdict == UPGRADE_NO_ANSWER || verdict == UPGRADE_REFUSED)
			continue;
		verdict = checks[i].verdict;
		memcpy(reason, checks[i].reason, UPGRADE_REASON_MAX);
	}
	return verdict;
}

static enum upgrade_verdict check_saved_peers(const struct upgrade_query *query,
					      const struct saved_view *view,
					      char reason[UPGRADE_REASON_MAX])
{
	const int64_t deadline_ms = monotonic_ms() + SEARCH_MS;
	enum upgrade_verdict verdict = UPGRADE_NO_ANSWER;

	for (uint32_t first = 0; first < view->peer_count; first += PEERS_AT_ONCE) {
		verdict = check_peers(query, view->peers + first,
				      MIN(view->peer_count - first, PEERS_AT_ONCE), reason);
		if (verdict != UPGRADE_NO_ANSWER || monotonic_ms() >= deadline_ms)
			break;
	}
	return verdict;
}

bool upgrade_check_start(const struct upgrade_query *query, const char *data_dir,
			 char reason[UPGRADE_REASON_MAX])
{
	AUTO_BUFFER record = BUFFER_INIT(VERSION_MAX_LEN + 1);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" RECORD_FILE, data_dir);
	if (file_read(path, &record) == OK && bytes_equal(buffer_bytes(&record), BYTES(RECORD)))
		return true;
	struct last_start last = last_start_read(data_dir);
	const enum upgrade_verdict verdict = check_saved_peers(query, &last.view, reason);

	last_start_fini(&last);
	if (verdict == UPGRADE_REFUSED)
		return false;
	/* A node must start on a full disk. It then asks again next time. */
	(void)!file_write(path, BYTES(RECORD), 0600, (gid_t)-1);
	return true;
}

/* Asks a cluster for its versions and its state level. */
#include "cli/setup/upgrade_check.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/files.h"
#include "cli/client/last_start.h"
#include "cli/client/peer_check.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/release.h"
#include "core/proto/status_values.h"

#define RECORD_FILE "node.release"
#define RECORD      WITAN_VERSION "\n"

/* No further peers are tried after this time. */
#define SEARCH_MS 3000

/* --- Asking a peer for the members --- */

/* What one peer's member list says of the other nodes that are alive. */
struct census {
	const struct upgrade_query *query;
	struct addr peer;
	bool is_answered;
	uint32_t too_old_count;
	char too_old_name[NAME_MAX_LEN + 1]; /* of the first such node */
	char too_old_version[VERSION_MAX_LEN + 1];
	struct addr earlier_scheduler; /* one that does not run this release yet, or none */
	struct addr upgraded_scheduler;
};

static struct table_string member_cell(const struct table *members, uint32_t row,
				       enum member_column column)
{
	return table_string(members, row, &member_columns[column]);
}

static void count_member(struct census *census, const struct table *members, uint32_t row)
{
	const struct table_string version = member_cell(members, row, MEMBER_VERSION);

	if (strcmp(member_cell(members, row, MEMBER_STATE).s, MEMBER_TEXT_ALIVE) != 0 ||
	    strcmp(member_cell(members, row, MEMBER_ID).s, id_text(census->query->self).s) == 0)
		return;
	if (release_is_too_old(version.s)) {
		if (census->too_old_count == 0) {
			snprintf(census->too_old_name, sizeof(census->too_old_name), "%.*s",
				 (int)NAME_MAX_LEN, member_cell(members, row, MEMBER_NAME).s);
			snprintf(census->too_old_version, sizeof(census->too_old_version), "%.*s",
				 (int)VERSION_MAX_LEN, version.s);
		}
		census->too_old_count++;
	}
	if (!strstr(member_cell(members, row, MEMBER_ROLES_TEXT).s, ROLE_TEXT_SCHEDULER))
		return;
	const struct addr addr = peer_check_rpc_addr(member_cell(members, row, MEMBER_ADDRESS).s);

	if (strverscmp(version.s, WITAN_VERSION) < 0)
		census->earlier_scheduler = addr;
	else
		census->upgraded_scheduler = addr;
}

static bool count_page(void *census, const struct table *members)
{
	for (uint32_t row = 0; row < members->row_count; row++)
		count_member(census, members, row);
	return true;
}

static void take_census(void *argument)
{
	struct census *census = argument;

	census->is_answered = peer_check_read_members(census->query->keyring, census->query->from,
						      census->peer, count_page, census);
}

/* --- Asking a scheduler for the level --- */

/* Only schedulers know the level. */
struct level_check {
	const struct upgrade_query *query;
	struct addr scheduler;
	uint64_t level; /* 0 if it does not tell */
};

/* Most peers name the same scheduler, which is asked once. */
struct level_checks {
	struct level_check items[PEER_CHECKS_MAX];
	uint32_t count;
};

static bool has_director(struct bytes status)
{
	char name[NAME_MAX_LEN + 1];

	return row_text(status, 0, status_columns[STATUS_DIRECTOR].name, name, sizeof(name)) &&
	       name[0];
}

static void ask_level(void *argument)
{
	struct level_check *check = argument;
	AUTO_BUFFER status = BUFFER_INIT(FRAME_MAX);

	/* A scheduler that has only just joined has no director, and an empty state. */
	if (peer_check_call(check->query->keyring, check->query->from, check->scheduler, RPC_STATUS,
			    RPC_NO_ARGUMENTS, &status) &&
	    has_director(buffer_bytes(&status)))
		check->level = row_number(buffer_bytes(&status), 0,
					  status_columns[STATUS_SCHEMA_VERSION].name);
}

static const struct level_check *find_level_check(const struct level_checks *checks,
						  struct addr scheduler)
{
	for (uint32_t i = 0; i < checks->count; i++)
		if (addr_equal(checks->items[i].scheduler, scheduler))
			return &checks->items[i];
	return NULL;
}

/* --- Deciding --- */

/* The scheduler whose level the verdict depends on, or none. */
static struct addr deciding_scheduler(const struct census *census)
{
	if (census->too_old_count == 0)
		return census->earlier_scheduler;
	if (addr_is_none(census->earlier_scheduler))
		return census->upgraded_scheduler;
	return (struct addr){0};
}

/* `level` is that of the deciding scheduler, or 0. A refusal comes with its reason. */
static bool allows_start(const struct census *census, uint64_t level,
			 char reason[UPGRADE_REASON_MAX])
{
	/* If any nodes are too old, a director of this release refuses them already. */
	if (level >= RELEASE_OLDEST_LEVEL)
		return true;
	if (census->too_old_count > 0) {
		snprintf(reason, UPGRADE_REASON_MAX,
			 "%u running node(s) are older than " RELEASE_OLDEST_PEER
			 ", such as %s with %s; " UPGRADE_REMEDY,
			 census->too_old_count, census->too_old_name, census->too_old_version);
		return false;
	}
	if (level == 0)
		return true;
	snprintf(reason, UPGRADE_REASON_MAX,
		 "the cluster runs at state level %u, and this release needs %u; " LEVEL_REMEDY,
		 (unsigned)level, RELEASE_OLDEST_LEVEL);
	return false;
}

/* Asks at most PEER_CHECKS_MAX peers. One refusal decides. */
static enum upgrade_verdict check_peers(const struct upgrade_query *query, const struct addr *peers,
					uint32_t count, char reason[UPGRADE_REASON_MAX])
{
	struct census censuses[PEER_CHECKS_MAX];
	struct level_checks levels = {0};
	enum upgrade_verdict verdict = UPGRADE_NO_ANSWER;

	for (uint32_t i = 0; i < count; i++)
		censuses[i] = (struct census){.query = query, .peer = peers[i]};
	peer_check_run_all(take_census, censuses, sizeof(*censuses), count);

	for (uint32_t i = 0; i < count; i++) {
		const struct addr scheduler = deciding_scheduler(&censuses[i]);

		if (!addr_is_none(scheduler) && !find_level_check(&levels, scheduler))
			levels.items[levels.count++] =
				(struct level_check){.query = query, .scheduler = scheduler};
	}
	peer_check_run_all(ask_level, levels.items, sizeof(*levels.items), levels.count);

	for (uint32_t i = 0; i < count; i++) {
		if (!censuses[i].is_answered)
			continue;
		const struct level_check *check =
			find_level_check(&levels, deciding_scheduler(&censuses[i]));

		if (!allows_start(&censuses[i], check ? check->level : 0, reason))
			return UPGRADE_REFUSED;
		verdict = UPGRADE_ALLOWED;
	}
	return verdict;
}

enum upgrade_verdict upgrade_check_peer(const struct upgrade_query *query, struct addr peer,
					char reason[UPGRADE_REASON_MAX])
{
	return check_peers(query, &peer, 1, reason);
}

static enum upgrade_verdict check_saved_peers(const struct upgrade_query *query,
					      const struct saved_view *view,
					      char reason[UPGRADE_REASON_MAX])
{
	const int64_t deadline_ms = monotonic_ms() + SEARCH_MS;
	enum upgrade_verdict verdict = UPGRADE_NO_ANSWER;

	for (uint32_t first = 0; first < view->peer_count; first += PEER_CHECKS_MAX) {
		verdict = check_peers(query, view->peers + first,
				      MIN(view->peer_count - first, PEER_CHECKS_MAX), reason);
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

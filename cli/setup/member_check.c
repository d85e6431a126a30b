/* Reads the schedulers' versions from a node's member list. */
#include "cli/setup/member_check.h"

#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_info.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"

#define TIMEOUT_MS 5000

static int check_row(const struct config *config, const struct table *members, uint32_t row)
{
	char roles[32], state[16], version[VERSION_MAX_LEN + 1], name[NAME_MAX_LEN + 1];

	table_text(members, row, member_columns[MEMBER_ROLES_TEXT].name, roles, sizeof(roles));
	table_text(members, row, member_columns[MEMBER_STATE].name, state, sizeof(state));
	table_text(members, row, member_columns[MEMBER_VERSION].name, version, sizeof(version));
	table_text(members, row, member_columns[MEMBER_NAME].name, name, sizeof(name));
	if (!strstr(roles, ROLE_TEXT_SCHEDULER) || !strcmp(state, MEMBER_TEXT_DEAD) ||
	    !strcmp(state, MEMBER_TEXT_LEFT))
		return EXIT_OK;
	const bool is_member = config->role == ROLE_MEMBER;

	if (is_member ? node_version_knows_members(version)
		      : node_version_knows_join_drained(version))
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "scheduler %s runs version %s, which would %s; upgrade the schedulers first",
		    name, version,
		    is_member ? "take a member-only node for a worker" : "ignore join_drained");
}

int member_check_fetch(struct remote *remote, struct buffer *members)
{
	const struct members_request request = {.view = VIEW_ALL};

	buffer_clear(members);
	return remote_call(remote, RPC_MEMBERS, id_none,
			   ARGUMENTS(members_request_encode, &request), TIMEOUT_MS, members);
}

int member_check_list(const struct config *config, struct bytes members)
{
	AUTO_TABLE table = {0};
	int code = EXIT_OK;

	if (table_decode(members, &table) != OK)
		return fail_bad_response();
	for (uint32_t row = 0; row < table.row_count && code == EXIT_OK; row++)
		code = check_row(config, &table, row);
	return code;
}

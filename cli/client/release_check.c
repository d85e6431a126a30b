/* Reads the version from the node's status. */
#include "cli/client/release_check.h"

#include <stdio.h>

#include "core/proto/node_columns.h"
#include "core/proto/release.h"
#include "core/proto/table.h"

#define VERSION_SIZE 32u

bool release_check_exempts(enum rpc_method method)
{
	return method == RPC_STATUS || method == RPC_STOP || method == RPC_ABORT;
}

bool release_check_delays(const struct release_check *check, enum rpc_method method)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)method);
	const bool only_reads =
		info->role == ACCESS_VIEWER && info->repeatable && !info->privileged;

	return !check->is_answered && !only_reads;
}

/* A node that refuses the status tells no version, and is taken for a supported one. */
static void read_status(struct release_check *check, struct bytes status)
{
	char version[VERSION_SIZE];
	AUTO_TABLE table = {0};

	check->is_answered = true;
	if (table_decode(status, &table) != OK)
		return;
	snprintf(version, sizeof(version), "%.*s",
		 BYTES_ARG(table_get(&table, 0, status_columns[STATUS_VERSION].name).text));
	if (release_is_too_old(version))
		snprintf(check->refusal, sizeof(check->refusal),
			 "the running node has version %s, and this program "
			 "needs " RELEASE_OLDEST_PEER " or later; stop all nodes of the cluster "
			 "with `systemctl stop` or SIGTERM, which leaves their jobs running, and "
			 "start them again with " WITAN_VERSION,
			 version);
}

bool release_check_take(struct release_check *check, uint64_t request_id,
			struct rpc_response *response)
{
	if (check->request_id != 0 && request_id == check->request_id) {
		read_status(check, response->body);
		return !check->is_awaited;
	}
	if (check->refusal[0] && request_id != check->exempt_id)
		*response = (struct rpc_response){.code = EXIT_ERROR,
						  .error = bytes_str(check->refusal)};
	return false;
}

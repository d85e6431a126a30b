/* Reads the store's name from the status of a scheduler. */
#include "cli/setup/cluster_store.h"

#include "cli/client/arguments.h"
#include "cli/client/remote.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"

#define TIMEOUT_MS     5000
#define SCHEDULERS_MAX 3u /* to try */

struct cluster_store cluster_store_from_status(struct bytes status)
{
	struct cluster_store store = {""};

	(void)row_text(status, 0, status_columns[STATUS_BACKEND].name, store.name,
		       sizeof(store.name));
	return store;
}

static struct cluster_store ask_node(const struct keyring *keyring, struct addr addr)
{
	struct cluster_store store = {""};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (remote_call_once(keyring, addr, RPC_STATUS, RPC_NO_ARGUMENTS, TIMEOUT_MS, &body))
		store = cluster_store_from_status(buffer_bytes(&body));
	return store;
}

static struct cluster_store ask_schedulers(const struct keyring *keyring,
					   const struct table *members)
{
	struct cluster_store store = {""};
	uint32_t tried = 0;
	struct addr addr;

	for (uint32_t row = 0; row < members->row_count && tried < SCHEDULERS_MAX && !store.name[0];
	     row++) {
		if (!strstr(table_string(members, row, &member_columns[MEMBER_ROLES_TEXT]).s,
			    ROLE_TEXT_SCHEDULER) ||
		    addr_parse(table_string(members, row, &member_columns[MEMBER_ADDRESS]).s, 0,
			       &addr) != OK)
			continue;
		store = ask_node(keyring, addr);
		tried++;
	}
	return store;
}

struct cluster_store cluster_store_query(const struct keyring *keyring, struct addr contact)
{
	const struct members_request request = {.view = VIEW_ALL};
	struct cluster_store store = ask_node(keyring, contact);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE members = {0};

	if (store.name[0])
		return store;
	if (remote_call_once(keyring, contact, RPC_MEMBERS,
			     ARGUMENTS(members_request_encode, &request), TIMEOUT_MS, &body) &&
	    table_decode(buffer_bytes(&body), &members) == OK)
		store = ask_schedulers(keyring, &members);

	return store;
}

bool cluster_store_differs(const struct cluster_store *store, const struct config *config)
{
	return store->name[0] &&
	       strcmp(store->name, config_setting(SETTING_store)->choices[config->store]) != 0;
}

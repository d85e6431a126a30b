/* Reads the store's name and level from the status of a scheduler. */
#include "cli/setup/cluster_store.h"

#include <string.h>

#include "cli/client/peer_check.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"
#include "sched/shared/state/schema_version.h"

#define TIMEOUT_MS     5000
#define SCHEDULERS_MAX 3u /* to try */

struct cluster_store cluster_store_from_status(struct bytes status)
{
	struct cluster_store store = {0};

	(void)row_text(status, 0, status_columns[STATUS_BACKEND].name, store.name,
		       sizeof(store.name));
	store.level = row_number(status, 0, status_columns[STATUS_SCHEMA_VERSION].name);
	return store;
}

static struct cluster_store ask_node(const struct keyring *keyring, struct addr addr)
{
	struct cluster_store store = {0};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (remote_call_once(keyring, addr, RPC_STATUS, RPC_NO_ARGUMENTS, TIMEOUT_MS, &body))
		store = cluster_store_from_status(buffer_bytes(&body));
	return store;
}

/* A scheduler that has only just joined names its store, but has no state yet. */
static bool is_complete(const struct cluster_store *store)
{
	return store->name[0] && store->level >= SCHEMA_OLDEST;
}

struct search {
	const struct keyring *keyring;
	struct cluster_store store;
};

static bool ask_schedulers(void *context, const struct table *members)
{
	struct search *search = context;
	uint32_t tried = 0;
	struct addr addr;

	for (uint32_t row = 0; row < members->row_count && tried < SCHEDULERS_MAX; row++) {
		if (!strstr(table_string(members, row, &member_columns[MEMBER_ROLES_TEXT]).s,
			    ROLE_TEXT_SCHEDULER) ||
		    addr_parse(table_string(members, row, &member_columns[MEMBER_ADDRESS]).s, 0,
			       &addr) != OK)
			continue;
		const struct cluster_store store = ask_node(search->keyring, addr);

		if (store.name[0])
			search->store = store;
		if (is_complete(&store))
			return false;
		tried++;
	}
	return true;
}

struct cluster_store cluster_store_query(const struct keyring *keyring, struct addr contact)
{
	struct search search = {.keyring = keyring, .store = ask_node(keyring, contact)};

	if (!is_complete(&search.store))
		(void)peer_check_read_members(keyring, (struct addr){0}, contact, ask_schedulers,
					      &search);
	return search.store;
}

bool cluster_store_differs(const struct cluster_store *store, const struct config *config)
{
	return store->name[0] &&
	       strcmp(store->name, config_setting(SETTING_store)->choices[config->store]) != 0;
}

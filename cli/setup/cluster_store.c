/* Reads the store's name from the status of a scheduler. */
#include "cli/setup/cluster_store.h"

#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/client/remote.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/proto/listing_query.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"
#include "core/proto/view.h"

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

/* Asks the schedulers on the page at the cursor, and moves that on. Returns whether a page follows. */
static bool ask_page(const struct keyring *keyring, struct addr contact, struct listing_query *page,
		     struct cluster_store *store)
{
	AUTO_BUFFER view = BUFFER_INIT(NODE_RPC_SMALL_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE members = {0};

	must_ok(members_request_encode(&(struct members_request){.view = VIEW_ALL}, &view));
	const struct bytes arguments =
		ARGUMENTS(listing_query_encode, RPC_MEMBERS, buffer_bytes(&view), page);

	if (!remote_call_once(keyring, contact, RPC_MEMBERS, arguments, TIMEOUT_MS, &body) ||
	    table_decode(buffer_bytes(&body), &members) != OK)
		return false;
	*store = ask_schedulers(keyring, &members);
	snprintf(page->cursor, sizeof(page->cursor), "%.*s", BYTES_ARG(members.next));
	return page->cursor[0] != '\0';
}

struct cluster_store cluster_store_query(const struct keyring *keyring, struct addr contact)
{
	struct cluster_store store = ask_node(keyring, contact);
	struct listing_query page = {0};
	bool has_more = true;

	for (uint32_t i = 0; i < MEMBERS_MAX && has_more && !store.name[0]; i++)
		has_more = ask_page(keyring, contact, &page, &store);
	return store;
}

bool cluster_store_differs(const struct cluster_store *store, const struct config *config)
{
	return store->name[0] &&
	       strcmp(store->name, config_setting(SETTING_store)->choices[config->store]) != 0;
}

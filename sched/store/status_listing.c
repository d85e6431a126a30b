#include "sched/store/status_listing.h"

#include <inttypes.h>

#include "core/base/text.h"

enum { CHANGE_COLUMNS = 4, MEMBER_COLUMNS = 10 };

/* CONDITION is the same in every row too, but clients rely on the number of leading columns. */
const char *const store_listing_columns[] = {
	"STATE",  "DIRECTOR", "DIRECTOR NAME", "EPOCH",      "SINCE",  "HOW",
	"FROM",   "TOOK MS",  "HELD",          "SURVIVES",   "STORE",  "MEMBER",
	"NAME",   "ROLE",     "VOTES",         "MATCH",      "BEHIND", "HEARD_MS",
	"+VOTER", "+LEVEL",   "HEALTHY",       "+CONDITION", NULL,
};

static void add_nils(struct listing_builder *listing, int count)
{
	for (int i = 0; i < count; i++)
		listing_nil(listing);
}

static void add_text_or_nil(struct listing_builder *listing, const char *text)
{
	if (text != NULL && text[0] != '\0')
		listing_text(listing, text);
	else
		listing_nil(listing);
}

static void add_u64_or_nil(struct listing_builder *listing, bool known, uint64_t value)
{
	if (known)
		listing_u64(listing, value);
	else
		listing_nil(listing);
}

static void add_shared_columns(const struct store_description *store,
			       const struct store_role_columns *role,
			       struct listing_builder *listing)
{
	listing_text(listing, role->state);
	if (id_is_none(store->director)) {
		add_nils(listing, 2);
	} else {
		listing_text(listing, id_text(store->director).s);
		add_text_or_nil(listing, store->director_name);
	}
	listing_format(listing, "%" PRIu64 ".%" PRIu64, store->epoch.generation, store->epoch.term);
	if (role->has_change) {
		listing_text(listing, text_time(role->since_us).s);
		listing_text(listing, role->cause);
		add_text_or_nil(listing, role->previous_name);
		listing_u64(listing, role->outage_ms);
	} else {
		add_nils(listing, CHANGE_COLUMNS);
	}
	add_text_or_nil(listing, role->held);
	listing_text(listing, store->fault_tolerance);
	listing_text(listing, id_text(store->id).s);
}

static void add_member_columns(const struct store_member *member, struct listing_builder *listing)
{
	listing_text(listing, id_text(member->node).s);
	listing_text(listing, member->name);
	listing_text(listing, member->role);
	listing_bool(listing, member->votes);
	add_u64_or_nil(listing, member->has_position, member->position);
	add_u64_or_nil(listing, member->has_position, member->lag);
	add_u64_or_nil(listing, member->has_contact, member->contact_age_ms);
	listing_text(listing, id_text(member->replica).s);
	add_u64_or_nil(listing, member->schema_version != 0, member->schema_version);
	listing_bool(listing, member->healthy);
}

void store_listing_add_rows(const struct store_description *store,
			    const struct store_role_columns *role, struct listing_builder *listing)
{
	if (store->member_count == 0) {
		add_shared_columns(store, role, listing);
		add_nils(listing, MEMBER_COLUMNS);
		add_text_or_nil(listing, role->condition);
	}
	for (uint32_t i = 0; i < store->member_count; i++) {
		add_shared_columns(store, role, listing);
		add_member_columns(&store->members[i], listing);
		add_text_or_nil(listing, role->condition);
	}
}

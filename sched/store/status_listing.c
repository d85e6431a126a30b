#include "sched/store/status_listing.h"

#include <inttypes.h>

#include "core/proto/node_columns.h"

struct director_row {
	const struct store_description *store;
	const struct store_role_columns *role;
	const struct store_member *member; /* NULL if the store has none */
};

static struct listing_cell director_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct director_row *row = data;
	const struct store_description *store = row->store;
	const struct store_role_columns *role = row->role;
	const struct store_member *member = row->member;

	if (!member && column >= DIRECTOR_MEMBER_ID)
		return cell_nil();

	switch ((enum director_column)column) {
	case DIRECTOR_STATE:
		return cell_text(scratch, role->state);
	case DIRECTOR_CONDITION:
		return role->condition ? cell_text(scratch, role->condition) : cell_nil();
	case DIRECTOR_ID:
		return cell_id(scratch, store->director);
	case DIRECTOR_NAME:
		return id_is_none(store->director)
			       ? cell_nil()
			       : cell_optional_text(scratch, store->director_name);
	case DIRECTOR_EPOCH:
		return cell_format(scratch, "%" PRIu64 ".%" PRIu64, store->epoch.generation,
				   store->epoch.term);
	case DIRECTOR_GENERATION:
		return cell_number(store->epoch.generation);
	case DIRECTOR_TERM:
		return cell_number(store->epoch.term);
	case DIRECTOR_SINCE:
		return cell_if(role->has_change, cell_time(role->since_us));
	case DIRECTOR_CAUSE:
		return role->has_change ? cell_text(scratch, role->cause) : cell_nil();
	case DIRECTOR_PREVIOUS:
		return cell_optional_text(scratch, role->has_change ? role->previous_name : "");
	case DIRECTOR_OUTAGE_MS:
		return cell_if(role->has_change, cell_number(role->outage_ms));
	case DIRECTOR_HELD:
		return cell_optional_text(scratch, role->held);
	case DIRECTOR_FAULT_TOLERANCE:
		return cell_text(scratch, store->fault_tolerance);
	case DIRECTOR_STORE:
		return cell_text(scratch, id_text(store->id).s);
	case DIRECTOR_MEMBER_ID:
		return cell_text(scratch, id_text(member->node).s);
	case DIRECTOR_MEMBER_NAME:
		return cell_text(scratch, member->name);
	case DIRECTOR_MEMBER_ROLE:
		return cell_text(scratch, member->role);
	case DIRECTOR_MEMBER_VOTES:
		return cell_bool(member->votes);
	case DIRECTOR_MEMBER_HEALTHY:
		return cell_bool(member->healthy);
	case DIRECTOR_MEMBER_POSITION:
		return cell_if(member->has_position, cell_number(member->position));
	case DIRECTOR_MEMBER_LAG:
		return cell_if(member->has_position, cell_number(member->lag));
	case DIRECTOR_MEMBER_CONTACT_MS:
		return cell_if(member->has_contact, cell_number(member->contact_age_ms));
	case DIRECTOR_MEMBER_REPLICA:
		return cell_text(scratch, id_text(member->replica).s);
	case DIRECTOR_MEMBER_SCHEMA_VERSION:
		return cell_optional_number(member->schema_version);
	}
	return cell_nil();
}

void store_listing_add_rows(const struct store_description *store,
			    const struct store_role_columns *role, struct listing_builder *listing)
{
	if (store->member_count == 0)
		listing_add_row(listing, director_cell, &(struct director_row){store, role, NULL});
	for (uint32_t i = 0; i < store->member_count; i++)
		listing_add_row(listing, director_cell,
				&(struct director_row){store, role, &store->members[i]});
}

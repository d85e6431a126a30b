/* The health condition in a scheduler's status listing. */
#include "cli/format/director_row.h"

#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"

enum health_condition director_row_condition(struct bytes listing, uint64_t members)
{
	struct health_facts facts = {.members = members};
	enum health_condition condition;
	char text[256];

	(void)row_text(listing, 0, director_columns[DIRECTOR_CONDITION].name, text, sizeof(text));
	if (health_condition_parse(text, &condition))
		return condition;
	(void)row_text(listing, 0, director_columns[DIRECTOR_STATE].name, text, sizeof(text));
	if (!role_state_parse(text, &facts.state))
		return CONDITION_NO_DIRECTOR;
	(void)row_text(listing, 0, director_columns[DIRECTOR_FAULT_TOLERANCE].name, text,
		       sizeof(text));
	facts.one_voter = fault_tolerance_parse(text) == FAULT_TOLERANCE_ONE_VOTER;
	facts.tolerates_failure = fault_tolerance_parse(text) == FAULT_TOLERANCE_REDUNDANT;
	return health_assess(&facts);
}

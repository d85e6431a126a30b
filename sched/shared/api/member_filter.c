/* Matches the rows of a member listing against a filter. */
#include "sched/shared/api/member_filter.h"

#include <stdio.h>
#include <string.h>

#include "core/config/selector.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/api/column_reader.h"

const char *const member_filter_states[] = {MEMBER_TEXT_ALIVE, MEMBER_TEXT_SUSPECT,
					    MEMBER_TEXT_DEAD, MEMBER_TEXT_LEFT, NULL};
const char *const member_filter_roles[] = {"scheduler", "worker", "member", NULL};

enum { BIT_SCHEDULER = 1, BIT_WORKER = 2, BIT_MEMBER = 4 };

uint8_t member_filter_bit(const char *const *names, struct bytes name)
{
	for (uint32_t i = 0; names[i]; i++)
		if (bytes_equal(name, bytes_str(names[i])))
			return (uint8_t)(1u << i);
	return 0;
}

static struct bytes read_text(const struct table *members, uint32_t row, enum member_column column)
{
	return column_read(members, row, &member_columns[column]).text;
}

static const char *copy_text(struct bytes text, char *out, size_t size)
{
	snprintf(out, size, "%.*s", BYTES_ARG(text));
	return out;
}

static uint8_t read_roles(const struct table *members, uint32_t row)
{
	uint8_t roles = 0;

	for (struct bytes rest = read_text(members, row, MEMBER_ROLES_TEXT); rest.len > 0;)
		roles |= member_filter_bit(member_filter_roles, bytes_split(rest, ',', &rest));
	return roles;
}

static bool matches_selectors(const struct member_filter *filter, const struct table *members,
			      uint32_t row)
{
	char name[NAME_MAX_LEN + 1], zone[NAME_MAX_LEN + 1], labels[LABELS_MAX_LEN + 1];
	const struct selector_node node = {
		.id = column_read_id(members, row, &member_columns[MEMBER_ID]),
		.name = copy_text(read_text(members, row, MEMBER_NAME), name, sizeof(name)),
		.zone = copy_text(read_text(members, row, MEMBER_ZONE), zone, sizeof(zone)),
		.labels = copy_text(read_text(members, row, MEMBER_LABELS_TEXT), labels,
				    sizeof(labels)),
		.is_scheduler = (read_roles(members, row) & BIT_SCHEDULER) != 0,
		.is_member_only = read_roles(members, row) == BIT_MEMBER,
	};

	for (uint32_t i = 0; i < filter->selector_count; i++) {
		const struct selector selector = selector_parse(bytes_str(filter->selectors[i]));

		if (!selector_matches(&node, &selector))
			return false;
	}
	return true;
}

bool member_filter_matches(const struct member_filter *filter, const struct table *members,
			   uint32_t row)
{
	const uint8_t state =
		member_filter_bit(member_filter_states, read_text(members, row, MEMBER_STATE));

	return (!filter->states || (filter->states & state)) &&
	       (!filter->roles || (filter->roles & read_roles(members, row))) &&
	       (filter->selector_count == 0 || matches_selectors(filter, members, row));
}

void member_filter_apply(const struct member_filter *filter, struct table *members)
{
	const size_t width = members->column_count;
	uint32_t kept = 0;

	for (uint32_t row = 0; row < members->row_count; row++)
		if (member_filter_matches(filter, members, row))
			memmove(&members->cells[kept++ * width], &members->cells[row * width],
				width * sizeof(*members->cells));
	members->row_count = kept;
}

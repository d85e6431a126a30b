/* Whoever shares an id can read the other's files and trace the other's processes. */
#include "sched/worker/launcher/subordinate_ids.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"

#define FIRST_ID_MIN 1000u /* system accounts lie below */

/* From those of systemd-homed to those of DynamicUser=. They are not in /etc/passwd. */
static const struct id_span systemd_ids = {60001, 65520 - 60001};

/* Take a field off the line. Gives 0 unless it is a number, which shadow's tools read in any base. */
static uint32_t take_number(struct bytes *line)
{
	const struct bytes field = bytes_split(*line, ':', line);
	char text[32], *end;

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(field));
	const unsigned long number = strtoul(text, &end, 0);

	if (*end != '\0' && *end != '\r' && *end != ' ')
		return 0;
	return number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
}

/* Take a line of NAME:FIRST:COUNT off `rest`. Returns whether it is the account's. */
static bool take_range(const struct subordinate_query *query, struct bytes *rest,
		       struct subordinate_range *out)
{
	struct bytes line = bytes_split(*rest, '\n', rest);
	const struct bytes name = bytes_split(line, ':', &line);
	char uid[16];

	snprintf(uid, sizeof(uid), "%u", query->uid);
	out->owner = name;
	out->ids.first = take_number(&line);
	out->ids.count = bytes_has_prefix(name, BYTES("#")) ? 0 : take_number(&line);
	return bytes_equal(name, bytes_str(query->account)) || bytes_equal(name, bytes_str(uid));
}

static bool overlap(struct id_span a, struct id_span b)
{
	return b.count > 0 && a.first < (uint64_t)b.first + b.count &&
	       b.first < (uint64_t)a.first + a.count;
}

static bool is_reserved(struct id_span span, struct reserved_ids reserved)
{
	if (reserved.kind != RESERVED_IDS_LISTED)
		return reserved.kind == RESERVED_IDS_AUTO;
	return span.first >= reserved.first && span.first + span.count - 1 <= reserved.last;
}

static const char *check_span(const struct subordinate_query *query, struct id_span span)
{
	struct subordinate_range other;

	if (span.first < FIRST_ID_MIN || span.count > UINT32_MAX - span.first)
		return "is not between 1000 and 4294967294";
	if (!is_reserved(span, query->reserved))
		return "is not within job_subordinate_ids";
	if (overlap(span, query->isolated))
		return "overlaps the ids of isolated jobs";
	for (struct bytes rest = query->ranges; rest.len > 0;)
		if (!take_range(query, &rest, &other) && overlap(span, other.ids))
			return "overlaps another account's";
	for (uint32_t i = 0; i < query->real_count; i++)
		if (overlap(span, (struct id_span){query->real_ids[i], 1}))
			return "contains a real user or group";
	if (query->reserved.kind == RESERVED_IDS_AUTO && overlap(span, systemd_ids))
		return "overlaps the ids that systemd allocates, 60001 to 65519";
	return NULL;
}

const char *subordinate_ids_find(const struct subordinate_query *query,
				 struct subordinate_range *out)
{
	for (struct bytes rest = query->ranges; rest.len > 0;)
		if (take_range(query, &rest, out) && out->ids.count > 0)
			return check_span(query, out->ids);
	*out = (struct subordinate_range){0};
	return NULL;
}

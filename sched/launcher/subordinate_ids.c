/* Whoever shares an id can read the other's files and trace the other's processes. */
#include "sched/launcher/subordinate_ids.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"

#define FIRST_ID_MIN 1000u /* system accounts lie below */

/* Take a field off the line. Gives 0 unless it is a number, which shadow's tools read in any base. */
static uint32_t take_number(struct bytes *line, int base)
{
	const struct bytes field = bytes_split(*line, ':', line);
	char text[32], *end;

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(field));
	const unsigned long number = strtoul(text, &end, base);

	if (*end != '\0' && *end != '\r' && *end != ' ')
		return 0;
	return number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
}

/* Take a line of NAME:FIRST:COUNT off `rest`. Returns whether it is the account's. */
static bool take_range(const struct subordinate_query *query, struct bytes *rest,
		       struct id_span *out)
{
	struct bytes line = bytes_split(*rest, '\n', rest);
	const struct bytes name = bytes_split(line, ':', &line);
	char uid[16];

	snprintf(uid, sizeof(uid), "%u", query->uid);
	out->first = take_number(&line, 0);
	out->count = bytes_has_prefix(name, BYTES("#")) ? 0 : take_number(&line, 0);
	return bytes_equal(name, bytes_str(query->account)) || bytes_equal(name, bytes_str(uid));
}

static bool overlap(struct id_span a, struct id_span b)
{
	return b.count > 0 && a.first < (uint64_t)b.first + b.count &&
	       b.first < (uint64_t)a.first + a.count;
}

static bool has_real_id(struct id_span span, struct bytes rest)
{
	while (rest.len > 0) {
		struct bytes line = bytes_split(rest, '\n', &rest);

		(void)bytes_split(line, ':', &line); /* the name */
		(void)bytes_split(line, ':', &line); /* the password */
		if (overlap(span, (struct id_span){take_number(&line, 10), 1}))
			return true;
	}
	return false;
}

const char *subordinate_ids_find(const struct subordinate_query *query, struct id_span *out)
{
	struct id_span span;

	*out = (struct id_span){0};
	for (struct bytes rest = query->ranges; rest.len > 0 && out->count == 0;)
		if (take_range(query, &rest, &span))
			*out = span;
	if (out->count == 0)
		return NULL;
	if (out->first < FIRST_ID_MIN || out->count > UINT32_MAX - out->first)
		return "its range is not between 1000 and 4294967294";
	if (overlap(*out, query->isolated))
		return "its range overlaps the ids of isolated jobs";
	for (struct bytes rest = query->ranges; rest.len > 0;)
		if (!take_range(query, &rest, &span) && overlap(*out, span))
			return "its range overlaps another account's";
	return has_real_id(*out, query->real_ids) ? "its range contains a real user or group"
						  : NULL;
}

/* The request and the listings of usage. */
#include "sched/shared/api/usage.h"

#include "core/base/codec.h"

CODEC(usage_request,
      FIELD_U32_IN(by, 0, USAGE_BY_DAY | USAGE_BY_OWNER | USAGE_BY_WORKER),
      FIELD_STR(owner));

bool usage_grouping_parse(const char *text, uint32_t *by)
{
	struct bytes rest = bytes_str(text);

	do {
		const struct bytes word = bytes_split(rest, ',', &rest);

		if (bytes_equal(word, BYTES("day")))
			*by |= USAGE_BY_DAY;
		else if (bytes_equal(word, BYTES("owner")))
			*by |= USAGE_BY_OWNER;
		else if (bytes_equal(word, BYTES("worker")))
			*by |= USAGE_BY_WORKER;
		else
			return strcmp(text, "total") == 0;
	} while (rest.len > 0);
	return true;
}

const struct column usage_columns[] = {USAGE_COLUMNS(COLUMN_ENTRY)};
const struct column_view usage_view = {VIEW_OF(usage_columns)};

const struct column attempt_columns[] = {ATTEMPT_COLUMNS(COLUMN_ENTRY)};
const struct column_view attempt_view = {VIEW_OF(attempt_columns)};

const struct column load_columns[] = {LOAD_COLUMNS(COLUMN_ENTRY)};
const struct column_view load_view = {VIEW_OF(load_columns)};

/* Parses job_subordinate_ids. */
#include "core/config/reserved_ids.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

static bool parse_id(struct bytes digits, uint32_t *out)
{
	char text[16];

	return bytes_to_string(digits, text, sizeof(text)) && text_to_u32(text, out) == OK;
}

bool reserved_ids_parse(const char *text, struct reserved_ids *out)
{
	struct bytes last;
	const struct bytes first = bytes_split(bytes_str(text), '-', &last);

	*out = (struct reserved_ids){.kind = RESERVED_IDS_NONE};
	if (strcmp(text, "none") == 0)
		return true;
	if (strcmp(text, "auto") == 0) {
		out->kind = RESERVED_IDS_AUTO;
		return true;
	}
	if (!parse_id(first, &out->first) || !parse_id(last, &out->last) || out->first > out->last)
		return false;
	out->kind = RESERVED_IDS_LISTED;
	return true;
}

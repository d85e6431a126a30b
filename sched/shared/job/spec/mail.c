/* The names of the mail types. */
#include "sched/shared/job/spec/mail.h"

#include <string.h>
#include <strings.h>

#include "core/base/text.h"

static const struct mail_type_name {
	const char *name;
	uint32_t types;
} names[] = {
	{"ALL", MAIL_BEGIN | MAIL_END | MAIL_FAIL | MAIL_REQUEUE},
	{"BEGIN", MAIL_BEGIN},
	{"END", MAIL_END},
	{"FAIL", MAIL_FAIL},
	{"REQUEUE", MAIL_REQUEUE},
	{"TIME_LIMIT", MAIL_TIME_LIMIT},
	{"NONE", 0},
	{0},
};

static const struct mail_type_name *find_name(struct bytes word)
{
	for (const struct mail_type_name *row = names; row->name; row++)
		if (strlen(row->name) == word.len &&
		    strncasecmp(row->name, (const char *)word.data, word.len) == 0)
			return row;
	return NULL;
}

bool mail_types_parse(struct bytes text, uint32_t *types)
{
	bool is_valid = true;

	*types = 0;
	while (text.len > 0) {
		const struct mail_type_name *row = find_name(bytes_split(text, ',', &text));

		if (row)
			*types |= row->types;
		else
			is_valid = false;
	}
	return is_valid;
}

void mail_types_format(uint32_t types, char out[MAIL_TYPE_MAX + 1])
{
	out[0] = '\0';
	for (const struct mail_type_name *row = names; row->types; row++) {
		if ((types & row->types) != row->types)
			continue;
		text_append_item(out, MAIL_TYPE_MAX + 1, ",", row->name);
		types &= ~row->types;
	}
}

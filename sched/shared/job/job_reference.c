/* Tells references to jobs from names. */
#include "sched/shared/job/job_reference.h"

#include <ctype.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/shared/job/records/job_number.h"

bool id_prefix_parse(const char *text, struct id_prefix *out)
{
	static const char hex[] = "0123456789abcdef";

	*out = (struct id_prefix){0};
	for (const char *p = text; *p; p++) {
		const char *digit = strchr(hex, tolower((unsigned char)*p));

		if (*p == '-' && p != text)
			continue;
		if (!digit || out->digits == 32)
			return false;
		out->lowest.b[out->digits / 2] |=
			(uint8_t)((unsigned)(digit - hex) << (out->digits % 2 ? 0 : 4));
		out->digits++;
	}
	return out->digits > 0;
}

size_t job_word_base_len(const char *word)
{
	const char *dot = strrchr(word, '.');
	uint32_t index;

	return dot && text_to_u32(dot + 1, &index) == OK ? (size_t)(dot - word) : strlen(word);
}

bool job_word_is_reference(const char *word)
{
	char base[JOB_REF_LEN + 1] = "";
	struct id_prefix prefix;
	uint32_t number;

	if (strlen(word) > JOB_REF_LEN)
		return false;
	memcpy(base, word, job_word_base_len(word));
	return job_number_parse(base, &number) || id_prefix_parse(base, &prefix);
}

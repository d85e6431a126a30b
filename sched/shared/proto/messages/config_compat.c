/* Compares two `name=value` lists of settings. */
#include "sched/shared/proto/messages/config_compat.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

struct setting_span {
	struct bytes name, value;
};

/* Parse the next setting and advance `text`. False at the end or on malformed input. */
static bool next_setting(const char **text, struct setting_span *out)
{
	const char *start = *text + strspn(*text, " ");
	size_t len = strcspn(start, " "), name_len = strcspn(start, "= ");

	if (name_len == 0 || name_len >= len)
		return false;
	out->name = bytes_split(bytes_of(start, len), '=', &out->value);
	*text = start + len;
	return true;
}

static bool find_setting(const char *text, struct bytes name, struct setting_span *out)
{
	while (next_setting(&text, out))
		if (bytes_equal(out->name, name))
			return true;
	return false;
}

bool config_compat_differs(const char *worker, const char *director, char diff[CONFIG_DIFF_MAX])
{
	struct setting_span theirs, ours;
	size_t len = 0;

	diff[0] = '\0';
	if (strcmp(worker, director) == 0)
		return false;
	while (next_setting(&worker, &theirs)) {
		if (!find_setting(director, theirs.name, &ours) ||
		    bytes_equal(ours.value, theirs.value))
			continue;
		if (len < CONFIG_DIFF_MAX)
			len += (size_t)snprintf(diff + len, CONFIG_DIFF_MAX - len,
						"%s%.*s is %.*s, the director's %.*s",
						len ? "; " : "", BYTES_ARG(theirs.name),
						BYTES_ARG(theirs.value), BYTES_ARG(ours.value));
	}
	return len > 0;
}

uint32_t config_compat_lease_ms(const char *settings)
{
	struct setting_span lease;
	uint32_t lease_s;
	char digits[16];

	if (!find_setting(settings, BYTES("lease_s"), &lease) ||
	    !bytes_to_string(lease.value, digits, sizeof(digits)) ||
	    text_to_u32(digits, &lease_s) != OK)
		return 0;
	return lease_s <= UINT32_MAX / 1000 ? lease_s * 1000 : 0;
}

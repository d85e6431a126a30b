/* Compares two `name=value` lists of settings. */
#include "sched/proto/config_compat.h"

#include <stdio.h>
#include <string.h>

struct setting_span {
	const char *text;
	int name_len, value_len; /* `text` points at NAME=VALUE */
};

/* Parse the next setting and advance `text`. False at the end or on malformed input. */
static bool next_setting(const char **text, struct setting_span *out)
{
	const char *start = *text + strspn(*text, " ");
	size_t len = strcspn(start, " "), name_len = strcspn(start, "= ");

	if (name_len == 0 || name_len >= len)
		return false;
	*out = (struct setting_span){
		.text = start, .name_len = (int)name_len, .value_len = (int)(len - name_len - 1)};
	*text = start + len;
	return true;
}

static bool find_setting(const char *text, const struct setting_span *wanted,
			 struct setting_span *out)
{
	while (next_setting(&text, out))
		if (out->name_len == wanted->name_len &&
		    memcmp(out->text, wanted->text, (size_t)wanted->name_len) == 0)
			return true;
	return false;
}

static const char *setting_value(const struct setting_span *setting)
{
	return setting->text + setting->name_len + 1;
}

bool config_compat_differs(const char *worker, const char *director, char diff[CONFIG_DIFF_MAX])
{
	struct setting_span theirs, ours;
	size_t len = 0;

	diff[0] = '\0';
	if (strcmp(worker, director) == 0)
		return false;
	while (next_setting(&worker, &theirs)) {
		if (!find_setting(director, &theirs, &ours) ||
		    (ours.value_len == theirs.value_len &&
		     memcmp(setting_value(&ours), setting_value(&theirs), (size_t)ours.value_len) ==
			     0))
			continue;
		if (len < CONFIG_DIFF_MAX)
			len += (size_t)snprintf(diff + len, CONFIG_DIFF_MAX - len,
						"%s%.*s is %.*s, the director's %.*s",
						len ? "; " : "", theirs.name_len, theirs.text,
						theirs.value_len, setting_value(&theirs),
						ours.value_len, setting_value(&ours));
	}
	return len > 0;
}

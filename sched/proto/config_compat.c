#include "sched/proto/config_compat.h"

#include <stdio.h>
#include <string.h>

struct item {
	const char *at;
	int name, value; /* lengths; a '=' between them */
};

/* The next one of the text; false after the last, and at what is none. */
static bool next_item(const char **text, struct item *out)
{
	const char *at = *text + strspn(*text, " ");
	size_t len = strcspn(at, " "), name = strcspn(at, "= ");

	if (name == 0 || name >= len)
		return false;
	*out = (struct item){.at = at, .name = (int)name, .value = (int)(len - name - 1)};
	*text = at + len;
	return true;
}

static bool find_item(const char *text, const struct item *like, struct item *out)
{
	while (next_item(&text, out))
		if (out->name == like->name && memcmp(out->at, like->at, (size_t)like->name) == 0)
			return true;
	return false;
}

static const char *value(const struct item *i)
{
	return i->at + i->name + 1;
}

bool same_differs(const char *worker, const char *director, char why[SAME_WHY_MAX])
{
	struct item theirs, ours;
	size_t len = 0;

	why[0] = '\0';
	if (strcmp(worker, director) == 0)
		return false;
	while (next_item(&worker, &theirs)) {
		if (!find_item(director, &theirs, &ours) ||
		    (ours.value == theirs.value &&
		     memcmp(value(&ours), value(&theirs), (size_t)ours.value) == 0))
			continue;
		if (len < SAME_WHY_MAX)
			len += (size_t)snprintf(
				why + len, SAME_WHY_MAX - len,
				"%s%.*s is %.*s, the director's %.*s", len ? "; " : "", theirs.name,
				theirs.at, theirs.value, value(&theirs), ours.value, value(&ours));
	}
	return len > 0;
}

/* Counts the paths, and keeps the first ones for the warning. */
#include "sched/files/archive/left_out.h"

#include <limits.h>

#include "core/base/id_map.h"
#include "core/base/limits.h"
#include "core/base/text.h"
#include "sched/files/archive/digest.h"
#include "sched/worker/report/report.h"

#define SHOWN_MAX 5u

static struct id_map seen;
static uint32_t count;
static struct id digest;
static char shown[PATH_MAX];

/* Returns false if the key was there. */
static bool mark_seen(struct id key)
{
	if (seen.count == 0)
		id_map_init(&seen, FILE_NAMES_MAX);
	return id_map_add(&seen, key, 0) == OK;
}

void left_out_exempt(const char *path)
{
	mark_seen(digest_plain_name(path));
}

void left_out_add(const char *path)
{
	const struct id key = digest_plain_name(path);

	if (!mark_seen(key))
		return;
	while (text_has_prefix(path, "./"))
		path += strlen("./");
	for (size_t i = 0; i < sizeof(key.b); i++)
		digest.b[i] ^= key.b[i];
	if (count++ < SHOWN_MAX)
		text_append_item(shown, sizeof(shown), ", ", path);
}

struct id left_out_digest(void)
{
	return digest;
}

void left_out_report(void)
{
	if (count > SHOWN_MAX)
		text_append(shown, sizeof(shown), " and %u more", count - SHOWN_MAX);
	if (count > 0)
		report("warning: the upload leaves out credentials: %s; to send one, add its path "
		       "to the upload, or else list it in .witanignore",
		       shown);
}

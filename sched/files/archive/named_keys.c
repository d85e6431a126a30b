/* Counts the keys, and keeps the first ones for the warning. */
#include "sched/files/archive/named_keys.h"

#include <limits.h>

#include "core/base/id_map.h"
#include "core/base/text.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/manifest.h"
#include "sched/worker/os/credential_files.h"
#include "sched/worker/report/report.h"

#define SHOWN_MAX 5u

static struct id_map checked;
static uint32_t count;
static char shown[PATH_MAX];

void named_keys_check(const char *path)
{
	if (checked.count == 0)
		id_map_init(&checked, MANIFEST_ENTRIES_MAX);
	if (id_map_add(&checked, digest_plain_name(path), 0) != OK ||
	    !credential_file_matches(path))
		return;
	if (count++ < SHOWN_MAX)
		text_append_item(shown, sizeof(shown), ", ", path);
}

void named_keys_report(void)
{
	if (count > SHOWN_MAX)
		text_append(shown, sizeof(shown), " and %u more", count - SHOWN_MAX);
	if (count > 0)
		report("warning: the upload names and sends witan's own credentials: %s", shown);
}

/* Formats the path of an attempt's file. */
#include "sched/shared/proto/exec/spool_path.h"

#include <stdio.h>

#include "core/base/must.h"

struct spool_path spool_path(struct attempt attempt, const char *name)
{
	struct spool_path out;
	int len = snprintf(out.s, sizeof(out.s), "spool/%s.%u.%u%s%s", id_text(attempt.job).s,
			   attempt.step, attempt.number, name[0] == '\0' ? "" : "/", name);

	must(len > 0);
	must((size_t)len < sizeof(out.s));
	return out;
}

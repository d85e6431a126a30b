#include "discovery/exec.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "discovery/poller.h"

#define RUN_MAX_MS 30000u

static void begin(void *self, struct survey *s)
{
	struct fetch f = fetch_plain("RUN", self, RUN_MAX_MS);

	fetch_want(&f, "line");
	survey_ask(s, &f);
}

static void answered(void *self, struct survey *s, struct fetched *f)
{
	struct fetched_value line;
	bool strange = false;

	if (f->err != OK) {
		survey_fail_fetched(s, self, f);
		return;
	}
	while (fetched_next(f, &line)) {
		if (survey_found(s, line.text, ROLE_SCHEDULER | ROLE_WORKER) || strange)
			continue;
		strange = true; /* the first will do */
		survey_lack(s, "\"%.*s\" is no address",
			    (int)(line.text.len < 64 ? line.text.len : 64),
			    (const char *)line.text.at);
	}
	survey_end(s);
}

static const char *target(const void *self)
{
	return self;
}

static const struct cloud_verbs verbs = {"exec", begin, answered, target, free};

struct cloud exec_open(const char *command)
{
	char *copy = strdup(command);

	must(copy);
	return (struct cloud){&verbs, copy};
}

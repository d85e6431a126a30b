/* Renames the variables with which the C library chooses its code. */
#include "sched/worker/os/loader_variables.h"

#include <stdio.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/shared/proto/exec/session_spec.h"

#define DEFERRED "WITAN_DEFERRED_"

static const char *const prefixes[] = {"LD_", "MALLOC_", "GLIBC_TUNABLES", "GCONV_PATH", "LOCPATH"};

char *loader_variable_defer(const char *entry)
{
	char *deferred = NULL;

	for (size_t i = 0; deferred == NULL && i < sizeof(prefixes) / sizeof(*prefixes); i++)
		if (strncmp(entry, prefixes[i], strlen(prefixes[i])) == 0)
			must(asprintf(&deferred, DEFERRED "%s", entry) >= 0);
	return deferred;
}

void loader_variables_restore(const char *next)
{
	char session_program[32];

	snprintf(session_program, sizeof(session_program), "/proc/self/fd/%d", SESSION_PROGRAM_FD);
	if (strcmp(next, IMAGE_HELPER_PATH) == 0 || strcmp(next, session_program) == 0)
		return;
	for (char **entry = environ; *entry != NULL; entry++)
		if (strncmp(*entry, DEFERRED, strlen(DEFERRED)) == 0)
			*entry += strlen(DEFERRED);
}

/* Formats and classifies system call errors. */
#include "sched/shared/proto/os_error.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"

bool os_error_set(struct os_error *error, const char *call, const char *path)
{
	const int errnum = errno;
	const char *reason = strerror(errnum);
	const size_t fixed = strlen(call) + strlen(reason) + sizeof(" ...: ");
	const size_t path_max = fixed < OS_ERROR_MAX ? OS_ERROR_MAX - fixed : 0;
	const char *separator = path[0] ? " " : "";

	if (strlen(path) > path_max + strlen("...")) {
		path += strlen(path) - path_max;
		separator = " ...";
	}
	snprintf(error->text, sizeof(error->text), "%s%s%s: %s", call, separator, path, reason);
	text_sanitize(error->text, false);
	errno = errnum;
	return false;
}

bool os_error_is_transient(int errnum)
{
	return errnum == ENOSPC || errnum == EDQUOT || errnum == ENOMEM || errnum == EAGAIN ||
	       errnum == EMFILE || errnum == ENFILE ||
	       errnum == ETIMEDOUT /* a file system does not respond */ ||
	       errnum == ESTALE /* an NFS mount needs repair */ ||
	       errnum == EBUSY /* killed processes have not yet left the slot's cgroup */;
}

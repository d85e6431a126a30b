/* Trusts nobody but root. */
#include "sched/worker/launcher/host/protected_path.h"

#include "sched/worker/os/trusted_path.h"

bool path_is_protected(const char *path)
{
	return path_is_trusted(path, (struct path_trust){0});
}

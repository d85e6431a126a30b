/* User lookup through the name service. */
#include "sched/worker/os/job_user.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char job_user_unavailable[] = "user lookup failed: the name service is unavailable";

/* Whether a getpwnam_r error is permanent: the entry is missing or can never be read. Other errors
 * are failures of the name service. */
static bool is_no_such_user(int errnum)
{
	return errnum == 0 || errnum == ENOENT || errnum == ESRCH || errnum == EBADF ||
	       errnum == EPERM || errnum == ERANGE;
}

const char *job_user_default(const char *configured)
{
	if (configured[0] == '\0' && geteuid() == 0 && getpwnam("witan") != NULL)
		return "witan"; /* avoid running jobs as root */
	return configured;
}

const char *job_user_resolve(const char *name, struct job_user *out)
{
	struct passwd entry, *found = NULL;
	char text[16384];
	struct job_user user = {.uid = geteuid(), .gid = getegid(), .group_count = GROUPS_MAX};
	const int errnum = name[0] == '\0'
				   ? getpwuid_r(geteuid(), &entry, text, sizeof(text), &found)
				   : getpwnam_r(name, &entry, text, sizeof(text), &found);
	if (found == NULL && name[0] != '\0')
		return is_no_such_user(errnum) ? "no such user on this worker"
					       : job_user_unavailable;
	if (found != NULL) {
		if (strlen(found->pw_name) >= sizeof(user.name) ||
		    strlen(found->pw_dir) >= sizeof(user.home))
			return "the user's name or home directory is too long";
		memcpy(user.name, found->pw_name, strlen(found->pw_name) + 1);
		memcpy(user.home, found->pw_dir, strlen(found->pw_dir) + 1);
		snprintf(user.shell, sizeof(user.shell), "%s",
			 found->pw_shell ? found->pw_shell : "");
		user.uid = found->pw_uid;
		user.gid = found->pw_gid;
	}
	if (user.uid != geteuid() && geteuid() != 0)
		return "cannot switch user: the worker does not run as root";
	if (found != NULL &&
	    getgrouplist(found->pw_name, user.gid, user.groups, &user.group_count) < 0)
		return "the user is in too many groups";
	*out = user;
	return NULL;
}

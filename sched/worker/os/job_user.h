/* The Unix identity that a job runs as. */
#pragma once

#include <sys/types.h>

#include "core/base/limits.h"

#define GROUPS_MAX 1024

struct job_user {
	char name[NAME_MAX_LEN + 1]; /* "": the uid has no passwd entry */
	char home[KEEPER_TEXT_MAX];
	char shell[KEEPER_TEXT_MAX];
	uid_t uid;
	gid_t gid;
	gid_t groups[GROUPS_MAX];
	int group_count;
};

/* The one result of job_user_resolve() that is temporary. */
extern const char job_user_unavailable[];

/* The name of the account that jobs run as, given the setting job_user. "" is the caller's own. */
const char *job_user_default(const char *configured);
/* Look up a user by name, or the keeper's own for "". Returns NULL on success, else a static
 * message. May block on a directory server. */
const char *job_user_resolve(const char *name, struct job_user *out);

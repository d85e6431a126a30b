/* Assigns a uid to each job owner.
 *
 * The uid is a hash of the owner, so that nodes agree on it in a shared file system. The symbolic
 * link DATA/job-users/UID names the owner that has claimed it, and on a collision the next uid is
 * tried. A claim is never released, because the owner's files may remain anywhere. */
#pragma once

#include "sched/worker/os/job_namespace.h"
#include "sched/worker/os/job_user.h"

#define OWNER_DIRECTORY "job-users"
/* The self-test's owner, which no principal can be. It has the first uid and leaves no claim. */
#define OWNER_TRIAL "(trial)"

struct owner_table;

/* Borrows `ns`. */
struct owner_table *owner_table_open(const struct job_namespace *ns, const char *data_dir);
void owner_table_close(struct owner_table *table);
/* False if the keeper's start has failed in a way that rules isolation out. */
bool owner_table_is_usable(const struct owner_table *table, struct os_error *error);
/* Find or claim only the owner's uid. */
bool owner_table_claim(const struct owner_table *table, const char *owner, uid_t *uid,
		       struct os_error *error);
/* Find or claim the owner's identity. `mount_fd` receives its namespace of job_passwd.h, which the
 * caller closes, or -1. False, with errno, on failure. */
bool owner_table_resolve(struct owner_table *table, const char *owner, struct job_user *user,
			 int *mount_fd, struct os_error *error);

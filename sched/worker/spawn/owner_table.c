/* Claims of job uids, and a cache of recent owners. */
#include "sched/worker/spawn/owner_table.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/worker/spawn/job_passwd.h"

/* Each cached owner holds a mount namespace. A miss costs about one more spawn. */
#define CACHE_SIZE 128u
/* Consecutive uids to try. Only a small, nearly full range needs more than two. */
#define CLAIM_TRIES_MAX 4096u

struct cached_owner {
	char name[NAME_MAX_LEN + 1]; /* "": unused */
	uid_t uid;
	int mount_fd;
	uint64_t version; /* of the account files and mounts that `mount_fd` has */
};

struct owner_table {
	const struct job_namespace *ns;
	char directory[KEEPER_TEXT_MAX + sizeof(OWNER_DIRECTORY)];
	struct cached_owner cache[CACHE_SIZE];
	uint32_t next_victim;
	int mountinfo_fd;
	uint64_t mount_changes;
};

struct owner_table *owner_table_open(const struct job_namespace *ns, const char *data_dir)
{
	struct owner_table *table = must_calloc(1, sizeof(*table));

	table->ns = ns;
	table->mountinfo_fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	snprintf(table->directory, sizeof(table->directory), "%s/" OWNER_DIRECTORY, data_dir);
	return table;
}

static void release_mounts(struct cached_owner *owner)
{
	if (owner->name[0] != '\0' && owner->mount_fd >= 0)
		close(owner->mount_fd);
	owner->mount_fd = -1;
}

void owner_table_close(struct owner_table *table)
{
	if (table == NULL)
		return;
	for (uint32_t i = 0; i < CACHE_SIZE; i++)
		release_mounts(&table->cache[i]);
	fd_close(table->mountinfo_fd);
	free(table);
}

static bool is_claimed_by(const char *path, const char *owner)
{
	char target[NAME_MAX_LEN + 2] = "";

	return readlink(path, target, sizeof(target) - 1) > 0 && strcmp(target, owner) == 0;
}

bool owner_table_claim(const struct owner_table *table, const char *owner, uid_t *uid,
		       struct os_error *error)
{
	const uint32_t count = table->ns->uid_count - 1;
	uint8_t hash[crypto_generichash_BYTES_MIN];
	char path[PATH_MAX];

	if (mkdir(table->directory, 0700) != 0 && errno != EEXIST)
		return os_error_set(error, "mkdir", table->directory);
	crypto_generichash(hash, sizeof(hash), (const uint8_t *)owner, strlen(owner), NULL, 0);
	for (uint64_t i = 0; i < count && i < CLAIM_TRIES_MAX; i++) {
		*uid = table->ns->first_uid + 1 + (uid_t)((get_u32(hash) + i) % count);
		snprintf(path, sizeof(path), "%s/%u", table->directory, *uid);
		if (is_claimed_by(path, owner) || symlink(owner, path) == 0)
			return true;
		if (errno != EEXIST)
			return os_error_set(error, "symlink", path);
	}
	errno = EUSERS;
	return os_error_set(error, "find a free uid in WITAN_JOB_UIDS", "");
}

static struct cached_owner *find_or_claim(struct owner_table *table, const char *name,
					  struct os_error *error)
{
	uid_t uid = 0;

	for (uint32_t i = 0; i < CACHE_SIZE; i++)
		if (strcmp(table->cache[i].name, name) == 0)
			return &table->cache[i];
	if (!owner_table_claim(table, name, &uid, error))
		return NULL;
	struct cached_owner *owner = &table->cache[table->next_victim++ % CACHE_SIZE];
	release_mounts(owner);
	*owner = (struct cached_owner){.uid = uid, .mount_fd = -1};
	snprintf(owner->name, sizeof(owner->name), "%s", name);
	return owner;
}

static uint64_t change_time_ns(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0
		       ? (uint64_t)st.st_ctim.tv_sec * 1000000000 + (uint64_t)st.st_ctim.tv_nsec
		       : 0;
}

static uint64_t count_mount_changes(struct owner_table *table)
{
	struct pollfd change = {.fd = table->mountinfo_fd, .events = POLLPRI};

	if (poll(&change, 1, 0) > 0)
		table->mount_changes++;
	return table->mount_changes;
}

/* Replacing an account file, as useradd does, removes the mount on it in all namespaces. A new mount of
 * the machine reaches them only if its parent is shared, which is not the default without systemd. */
static void refresh_mounts(struct owner_table *table, struct cached_owner *owner,
			   const struct job_user *user)
{
	const uint64_t version = change_time_ns("/etc/passwd") + change_time_ns("/etc/group") +
				 count_mount_changes(table);

	if (version == owner->version)
		return;
	release_mounts(owner);
	owner->version = version;
	owner->mount_fd = job_passwd_open_namespace(table->ns->fd, user, table->directory);
}

/* `ops` becomes witan-ops, and `uid 1000` witan-1000. */
static void fill_user(const struct job_namespace *ns, const char *owner, uid_t uid,
		      struct job_user *user)
{
	const char *space = strchr(owner, ' ');

	snprintf(user->name, sizeof(user->name), "witan-%.58s", space != NULL ? space + 1 : owner);
	user->home[0] = '\0';
	user->uid = uid;
	user->gid = uid;
	user->group_count = ns->group_count;
	memcpy(user->groups, ns->groups, sizeof(ns->groups));
}

bool owner_table_is_usable(const struct owner_table *table, struct os_error *error)
{
	if (table->ns->error.text[0] == '\0')
		return true;
	*error = table->ns->error;
	errno = EPERM;
	return false;
}

bool owner_table_resolve(struct owner_table *table, const char *owner, struct job_user *user,
			 int *mount_fd, struct os_error *error)
{
	must(owner[0] != '\0');
	*mount_fd = -1;
	if (!owner_table_is_usable(table, error))
		return false;
	if (strcmp(owner, OWNER_TRIAL) == 0) {
		fill_user(table->ns, owner, table->ns->first_uid, user);
		return true;
	}
	struct cached_owner *cached = find_or_claim(table, owner, error);
	if (cached == NULL)
		return false;
	fill_user(table->ns, owner, cached->uid, user);
	refresh_mounts(table, cached, user);
	if (cached->mount_fd >= 0)
		*mount_fd = fcntl(cached->mount_fd, F_DUPFD_CLOEXEC, 0);
	return true;
}

/* Discovery and setup of the cgroup subtree that is delegated to the keeper. */
#include "sched/worker/keeper/os/delegation.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/spawn/resource_limits.h"

/* Leaves space for the name of a slot. */
#define PARENT_PATH_MAX (KEEPER_TEXT_MAX - 32)

/* The v2 hierarchy, alone or beside v1, or else systemd's v1 hierarchy. `prefix` marks its line in
 * /proc/self/cgroup. */
static const char *find_mount(const char **prefix)
{
	static const char *const mounts[] = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};
	struct statfs fs;

	*prefix = "0::";
	for (size_t i = 0; i < sizeof(mounts) / sizeof(mounts[0]); i++)
		if (statfs(mounts[i], &fs) == 0 && fs.f_type == CGROUP2_SUPER_MAGIC)
			return mounts[i];
	*prefix = ":name=systemd:";
	return "/sys/fs/cgroup/systemd";
}

static bool find_own_group(char out[KEEPER_TEXT_MAX])
{
	char line[KEEPER_TEXT_MAX];
	const char *prefix;
	const char *mount = find_mount(&prefix);
	FILE *file = fopen("/proc/self/cgroup", "re");
	bool found = false;

	while (file != NULL && !found && fgets(line, sizeof(line), file) != NULL) {
		const char *match = strstr(line, prefix);

		line[strcspn(line, "\n")] = '\0';
		if (match == NULL || match - line > 5)
			continue;
		int len = snprintf(out, KEEPER_TEXT_MAX, "%s%s", mount, match + strlen(prefix));
		found = len > 0 && (size_t)len < PARENT_PATH_MAX;
	}
	if (file != NULL)
		fclose(file);
	return found;
}

/* systemd marks the group of a unit that has Delegate=yes. */
static bool is_delegated(const char *path)
{
	char mark[2];

	return getxattr(path, "user.delegate", mark, sizeof(mark)) > 0 ||
	       getxattr(path, "trusted.delegate", mark, sizeof(mark)) > 0;
}

/* Our own group, or with DelegateSubgroup= its parent. */
static bool find_delegated(char path[KEEPER_TEXT_MAX])
{
	if (!find_own_group(path))
		return false;
	if (!is_delegated(path))
		*strrchr(path, '/') = '\0';
	return is_delegated(path) && access(path, W_OK) == 0;
}

static bool create_configured(const char *path, struct delegation *d)
{
	char parent[KEEPER_TEXT_MAX];

	if (strlen(path) >= PARENT_PATH_MAX) {
		errno = ENAMETOOLONG;
		return os_error_set(&d->error, "mkdir", path);
	}
	snprintf(d->path, sizeof(d->path), "%s", path);
	snprintf(parent, sizeof(parent), "%s", path);
	if (cgroup_create(path) == 0)
		controllers_enable(dirname(parent));
	else if (errno != EEXIST)
		return os_error_set(&d->error, "mkdir", path);
	return access(path, W_OK) == 0 || os_error_set(&d->error, "access", path);
}

/* Several nodes may be given the same cgroup, and each numbers its slots from 0. */
static bool create_node_group(const char *node, struct delegation *d)
{
	char path[2 * KEEPER_TEXT_MAX];

	snprintf(path, sizeof(path), "%s/witan-%s", d->path, node);
	controllers_enable(d->path);
	d->is_temporary = create_configured(path, d);
	return d->is_temporary;
}

struct delegation delegation_find(const char *setting, const char *node)
{
	struct delegation d = {0};

	if (strcmp(setting, "none") == 0)
		return d;
	const bool found = strcmp(setting, "auto") == 0 ? find_delegated(d.path)
							: create_configured(setting, &d);

	if (!found || (node[0] != '\0' && !create_node_group(node, &d)))
		d.path[0] = '\0';
	return d;
}

void delegation_release(const struct delegation *d)
{
	if (d->is_temporary)
		cgroup_remove_with_slots(d->path);
}

static bool claim(int fd, uid_t uid, gid_t gid, struct delegation *d)
{
	/* cgroup-v2.rst, "Model of Delegation". The limits of the unit itself stay root's. */
	static const char *const files[] = {".", "cgroup.procs", "cgroup.subtree_control"};

	if (mkdirat(fd, "keeper", 0755) != 0 && errno != EEXIST)
		return os_error_set(&d->error, "mkdir in", d->path);
	if (!cgroup_write(fd, "keeper/cgroup.procs", "0"))
		return os_error_set(&d->error, "write keeper/cgroup.procs in", d->path);
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		if (fchownat(fd, files[i], uid, gid, 0) != 0 && errno != ENOENT)
			return os_error_set(&d->error, "chown", d->path);
	return true;
}

struct delegation delegation_claim(uid_t uid, gid_t gid)
{
	struct delegation d = {0};

	if (!find_own_group(d.path))
		return (struct delegation){.error = {"no usable entry in /proc/self/cgroup"}};
	AUTO_FD fd = open(d.path, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		os_error_set(&d.error, "open", d.path);
	if (fd < 0 || !claim(fd, uid, gid, &d))
		d.path[0] = '\0';
	return d;
}

void delegation_repair(void)
{
	char path[KEEPER_TEXT_MAX], type[32];

	if (!find_own_group(path) || !is_delegated(path) ||
	    !cgroup_read(path, "cgroup.type", type, sizeof(type)) ||
	    strcmp(type, "domain threaded\n") != 0)
		return;
	AUTO_FD fd = open(path, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	(void)cgroup_write(fd, "cgroup.subtree_control", "-cpu -pids");
}

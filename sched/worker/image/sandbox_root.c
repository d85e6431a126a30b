/* Builds the root of a sandbox. */
#include "sched/worker/image/sandbox_root.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/worker/image/container.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/report/report.h"

/* The new root is built over this directory, which every system has. */
#define BUILD_DIRECTORY "/dev"
#define WHOLE_TREE      16u

static const struct system_path {
	const char *path;
	/* Levels that are searched for private files. Software is too large to search. */
	uint32_t private_depth;
} system_paths[] = {
	{"/etc", WHOLE_TREE},
	{"/usr", 1},
	{"/usr/local", 3},
	{"/opt", 3},
	{"/bin", 0},
	{"/sbin", 0},
	{"/lib", 0},
	{"/lib32", 0},
	{"/lib64", 0},
	{"/nix/store", 0},
	{"/gnu/store", 0},
	{"/sys", 0},
	/* Certificates, and the services that look up hosts and users. */
	{"/var/lib/ca-certificates", 0},
	{"/run/systemd/resolve", 0},
	{"/run/nscd", 0},
	{"/run/nslcd", 0},
	{"/var/lib/sss/mc", 0},
	{"/var/lib/sss/pipes/nss", 0},
};

/* Jobs may have these even where only a group of the node's user can open them. */
static const char *const accelerator_prefixes[] = {"nvidia", "dri", "kfd", "accel", "infiniband"};

/* Through a writable mount, a job could replace a program that it has run, by its link in /proc. */
static const char *const programs[] = {"witan", "witan-files", IMAGE_HELPER, "witan-slurm"};
/* The links to witan-slurm, in a build and in an installation. */
static const char *const slurm_directories[] = {"slurm", "../lib/witan/slurm"};

static void add_read_only(struct binds *binds, const char *path)
{
	binds_add(binds, bytes_str(path), bytes_str(path), true);
}

/* As its real path, so that it needs no symbolic link. */
static void add_target(struct binds *binds, const char *path)
{
	char target[PATH_MAX];

	if (realpath(path, target) != NULL)
		add_read_only(binds, target);
}

static bool is_accelerator(const char *name)
{
	for (size_t i = 0; i < sizeof(accelerator_prefixes) / sizeof(*accelerator_prefixes); i++)
		if (text_has_prefix(name, accelerator_prefixes[i]))
			return true;
	return false;
}

static bool is_shared_device(const char *name, mode_t mode)
{
	const mode_t anyone = S_IROTH | S_IWOTH;

	if (is_accelerator(name))
		return S_ISCHR(mode) || S_ISDIR(mode);
	return S_ISCHR(mode) && (mode & anyone) == anyone && strcmp(name, "ptmx") != 0;
}

static bool add_devices(struct binds *binds)
{
	DIR *devices = opendir("/dev");
	char path[PATH_MAX];
	struct stat st;

	if (devices == NULL)
		return report_errno("list ", "/dev");
	for (const struct dirent *entry; (entry = readdir(devices)) != NULL;) {
		snprintf(path, sizeof(path), "/dev/%s", entry->d_name);
		if (lstat(path, &st) == 0 && is_shared_device(entry->d_name, st.st_mode))
			add_read_only(binds, path);
	}
	closedir(devices);
	return true;
}

static void add_system(struct binds *binds)
{
	for (size_t i = 0; i < sizeof(system_paths) / sizeof(*system_paths); i++)
		if (access(system_paths[i].path, F_OK) == 0)
			add_read_only(binds, system_paths[i].path);
	binds_add(binds, BYTES("/proc"), BYTES("/proc"), false);
}

static void add_slurm_commands(struct binds *binds, const char *relative)
{
	char directory[PATH_MAX], link[PATH_MAX + 8], target[PATH_MAX], program[PATH_MAX];

	helper_find(relative, directory);
	helper_find("witan-slurm", program);
	snprintf(link, sizeof(link), "%s/srun", directory);
	if (realpath(link, target) != NULL && strcmp(target, program) == 0)
		add_target(binds, directory);
}

/* These are mounted last, since they may lie below a path that is covered. */
static void add_node_paths(struct binds *binds, const char *data_dir)
{
	static const char *const job_directories[] = {"spool", IMAGE_CACHE_DIRECTORY};
	char path[PATH_MAX];

	add_target(binds, "/etc/resolv.conf");
	for (size_t i = 0; i < sizeof(programs) / sizeof(*programs); i++) {
		helper_find(programs[i], path);
		add_target(binds, path);
	}
	for (size_t i = 0; i < sizeof(slurm_directories) / sizeof(*slurm_directories); i++)
		add_slurm_commands(binds, slurm_directories[i]);
	for (size_t i = 0; i < sizeof(job_directories) / sizeof(*job_directories); i++) {
		snprintf(path, sizeof(path), "%s/%s", data_dir, job_directories[i]);
		if (access(path, F_OK) == 0)
			binds_add(binds, bytes_str(path), bytes_str(path), false);
	}
}

static bool mount_tmpfs(const char *path, const char *options)
{
	return mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, options) == 0 ||
	       report_errno("mount a tmpfs on ", path);
}

/* Does nothing if the sandbox lacks that path. */
static bool cover(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return true;
	if (S_ISDIR(st.st_mode))
		return mount_tmpfs(path, STAND_IN_OPTIONS);
	return mount("/dev/null", path, NULL, MS_BIND, NULL) == 0 || report_errno("cover ", path);
}

/* The mount is read-only, which access() reports only where the permissions would allow writing. */
static bool is_writable_outside(const char *path, const struct stat *st)
{
	if (st->st_uid != geteuid() && !(st->st_mode & (S_IWGRP | S_IWOTH)))
		return false;
	return access(path, W_OK) == 0 || errno == EROFS;
}

/* Whether the node's user has access that other users lack. A directory that this user can write counts
 * too, because a private file may appear there at any time and depth. */
static bool is_private(const char *path, const struct stat *st)
{
	const mode_t mode = st->st_mode;

	if (S_ISDIR(mode))
		return is_writable_outside(path, st) ||
		       (!(mode & S_IXOTH) && access(path, X_OK) == 0);
	if (S_ISSOCK(mode) || S_ISFIFO(mode))
		return !(mode & S_IWOTH);
	return S_ISREG(mode) && !(mode & S_IROTH) && access(path, R_OK) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): `depth` bounds it */
static bool cover_private_files(const char *directory, uint32_t depth)
{
	DIR *entries = depth > 0 ? opendir(directory) : NULL;
	char path[PATH_MAX];
	struct stat st;
	bool ok = true;

	if (entries == NULL)
		return true;
	for (const struct dirent *entry; ok && (entry = readdir(entries)) != NULL;) {
		const char *name = entry->d_name;

		if (entry->d_type == DT_LNK || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
			continue;
		snprintf(path, sizeof(path), "%s/%s", directory, name);
		if (fstatat(dirfd(entries), name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (is_private(path, &st))
			ok = cover(path);
		else if (S_ISDIR(st.st_mode))
			ok = cover_private_files(path,
						 strcmp(name, "etc") == 0 ? WHOLE_TREE : depth - 1);
	}
	closedir(entries);
	return ok;
}

/* A home directory can be the root or one of the system's, which must stay. */
static bool is_system_directory(const char *path)
{
	for (size_t i = 0; i < sizeof(system_paths) / sizeof(*system_paths); i++)
		if (strcmp(path, system_paths[i].path) == 0)
			return true;
	return strcmp(path, "/") == 0;
}

/* A cover on a file goes when that is replaced, as keys are. So cover its directory, if possible. */
static bool cover_target(const char *path)
{
	char parent[PATH_MAX];
	struct stat st;

	if (is_system_directory(path) || stat(path, &st) != 0)
		return true;
	if (S_ISDIR(st.st_mode))
		return cover(path);
	if (!is_private(path, &st))
		return true;
	snprintf(parent, sizeof(parent), "%.*s", (int)(strrchr(path, '/') - path), path);
	return cover(is_system_directory(parent) ? path : parent);
}

/* Jobs can do without these, unlike the other directories at which a search starts. */
static bool cover_private_software(void)
{
	static const char *const paths[] = {"/usr/local", "/opt"};
	struct stat st;

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		if (stat(paths[i], &st) == 0 && is_private(paths[i], &st) && !cover(paths[i]))
			return false;
	return true;
}

/* `targets` has the real paths of the node's private files. */
static bool cover_all_private(const struct binds *targets)
{
	if (!cover_private_software())
		return false;
	for (uint32_t i = 0; i < targets->count; i++)
		if (!cover_target(targets->items[i].path))
			return false;
	for (size_t i = 0; i < sizeof(system_paths) / sizeof(*system_paths); i++)
		if (!cover_private_files(system_paths[i].path, system_paths[i].private_depth))
			return false;
	return true;
}

static void create_temporary_directories(void)
{
	(void)mkdir("/tmp", 0755);
	(void)mkdir("/var", 0755);
	(void)!symlink("/tmp", "/var/tmp");
	(void)!symlink("/run", "/var/run");
}

static bool complete_devices(void)
{
	static const char *const links[][2] = {
		{"/proc/self/fd", "/dev/fd"},       {"/proc/self/fd/0", "/dev/stdin"},
		{"/proc/self/fd/1", "/dev/stdout"}, {"/proc/self/fd/2", "/dev/stderr"},
		{"pts/ptmx", "/dev/ptmx"},
	};

	for (size_t i = 0; i < sizeof(links) / sizeof(*links); i++)
		if (symlink(links[i][0], links[i][1]) != 0)
			return report_errno("create ", links[i][1]);
	if (mkdir("/dev/pts", 0755) != 0 || mkdir("/dev/shm", 0755) != 0 ||
	    mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC, "mode=620,ptmxmode=666") !=
		    0)
		return report_errno("mount ", "/dev/pts");
	return mount_tmpfs("/dev/shm", "mode=1777");
}

static bool set_read_only(const char *path, bool is_read_only, unsigned flags)
{
	const struct linux_mount_attr attr = {.attr_set = is_read_only ? MOUNT_ATTR_RDONLY : 0,
					      .attr_clr = is_read_only ? 0 : MOUNT_ATTR_RDONLY};

	return linux_mount_setattr(AT_FDCWD, path, flags, &attr) == 0 ||
	       report_errno("change the mount of ", path);
}

/* Otherwise jobs could fill the root and the covers, or leave programs there. */
static bool protect_root(const struct binds *node_paths)
{
	if (!set_read_only("/", true, AT_RECURSIVE) || !set_read_only("/proc", false, 0) ||
	    !set_read_only("/dev/pts", false, 0) || !set_read_only("/dev/shm", false, 0))
		return false;
	for (uint32_t i = 0; i < node_paths->count; i++)
		if (!node_paths->items[i].read_only &&
		    !set_read_only(node_paths->items[i].path, false, 0))
			return false;
	return true;
}

bool sandbox_root_create(const char *data_dir, char *const *private_paths)
{
	static struct binds system, node_paths, private_targets;

	/* A mount that arrived from the machine later would not be read-only. */
	if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0)
		return report_errno("mount ", "/proc");
	add_system(&system);
	add_node_paths(&node_paths, data_dir);
	add_target(&private_targets, data_dir);
	for (; *private_paths != NULL; private_paths++)
		add_target(&private_targets, *private_paths);
	if (!add_devices(&system) || !binds_clone(&system) || !binds_clone(&node_paths))
		return false;
	if (!mount_tmpfs(BUILD_DIRECTORY, STAND_IN_OPTIONS) ||
	    !container_enter_directory(BUILD_DIRECTORY) || !container_change_root())
		return false;
	if (!binds_attach(&system) || !complete_devices() || !cover_all_private(&private_targets) ||
	    !binds_attach(&node_paths))
		return false;
	create_temporary_directories();
	return protect_root(&node_paths);
}

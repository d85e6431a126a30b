/* Creates and reads the key file. */
#include "cli/slurm/runtime/account_key.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "core/os/fd.h"

#define ZFS_MAGIC 0x2fc12fc1

static const char *default_path(void)
{
	const char *home = getenv("HOME");

	return home && home[0] == '/' ? slurm_printf("%s/.config/witan/slurm.key", home) : "";
}

static const char *host_name(void)
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host) - 1);
	return slurm_printf("%s", host);
}

/* `path` is absolute. */
static const char *directory_of(const char *path)
{
	return slurm_copy(bytes_of(path, (size_t)(strrchr(path, '/') - path) + 1));
}

static void take_fingerprint(const uint8_t *key, uint8_t out[SLURM_KEY_SIZE])
{
	const struct bytes context = BYTES("witan-slurm-fingerprint");

	crypto_generichash(out, SLURM_KEY_SIZE, context.data, context.len, key, SLURM_KEY_SIZE);
}

bool slurm_file_is_private(const struct stat *info)
{
	return info->st_uid == geteuid() && (info->st_mode & 077) == 0;
}

/* Returns 0 or an errno, which is EINVAL if the file has the wrong size or is not private. */
static int read_key(const char *path, uint8_t key[SLURM_KEY_SIZE])
{
	struct stat info = {0};
	/* This makes an NFS client forget that the file did not exist a moment ago. */
	const int directory_fd = open(directory_of(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	fd_close(directory_fd);
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno;
	const ssize_t len = fstat(fd, &info) == 0 ? read(fd, key, SLURM_KEY_SIZE) : -1;

	fd_close(fd);
	if (len < 0)
		return errno;
	if (len != SLURM_KEY_SIZE || info.st_size != SLURM_KEY_SIZE)
		return EINVAL;
	return slurm_file_is_private(&info) ? 0 : EINVAL;
}

/* Returns 0 or an errno. link() lets the first of several clients win, with a complete file. */
static int create_key(const char *path)
{
	uint8_t key[SLURM_KEY_SIZE];
	const char *temporary = slurm_printf("%s.%08x", path, randombytes_random());

	if (directory_create(directory_of(path), 0700) != OK)
		return errno;
	randombytes_buf(key, sizeof(key));
	if (file_write(temporary, bytes_of(key, sizeof(key)), 0600, (gid_t)-1) != OK)
		return errno;
	const int error = link(temporary, path) == 0 || errno == EEXIST ? 0 : errno;

	(void)unlink(temporary);
	return error;
}

/* As under `sudo -E`. A private directory of ours there would lock its owner out. */
static bool is_in_foreign_home(const char *path)
{
	const char *home = getenv("HOME");
	struct stat info;

	if (!home || !home[0] || strncmp(path, home, strlen(home)) != 0)
		return false;
	if (path[strlen(home)] != '/' && (strlen(home) == 1 || home[strlen(home) - 1] != '/'))
		return false;
	return stat(home, &info) != 0 || info.st_uid != geteuid();
}

static const char *cannot_use(const char *path, int error)
{
	return slurm_printf("cannot use the key file %s: %s", path,
			    error == EINVAL
				    ? "it must be yours, with 32 bytes and mode 600; remove it to "
				      "get a new one"
				    : strerror(error));
}

/* Returns NULL or an error message. */
static const char *read_or_create_key(const char *path, uint8_t key[SLURM_KEY_SIZE])
{
	int error = read_key(path, key);

	if (error != 0 && is_in_foreign_home(path))
		return slurm_printf("cannot use the key file %s: HOME is missing or is not yours",
				    path);
	if (error == ENOENT) {
		error = create_key(path);
		if (error == 0)
			error = read_key(path, key);
	}
	return error == 0 ? NULL : cannot_use(path, error);
}

const char *slurm_account_key_describe(struct slurm_key_file *out)
{
	const char *named = getenv(SLURM_KEY_VARIABLE);
	const bool is_named = named && named[0];
	const char *path = is_named ? named : default_path();
	uint8_t key[SLURM_KEY_SIZE];

	if (strcmp(path, "none") == 0) {
		out->use = SLURM_KEY_DECLINED;
		return NULL;
	}
	if (is_named && path[0] != '/')
		return SLURM_KEY_VARIABLE " must be an absolute path, or `none`";
	const char *problem =
		path[0] ? read_or_create_key(path, key) : "HOME is not an absolute path";

	if (problem && is_named)
		return problem;
	/* A home may be missing, be another's as under sudo, or ignore modes. The job then fails if
	 * that matters. */
	if (problem) {
		out->problem = problem;
		return NULL;
	}
	out->use = is_named ? SLURM_KEY_REQUIRED : SLURM_KEY_IF_SHARED;
	out->path = path;
	out->host = host_name();
	take_fingerprint(key, out->fingerprint);
	return NULL;
}

static bool is_on_local_disk(const char *path)
{
	static const uint32_t types[] = {EXT4_SUPER_MAGIC,     XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
					 F2FS_SUPER_MAGIC,     ZFS_MAGIC,       TMPFS_MAGIC,
					 OVERLAYFS_SUPER_MAGIC};
	struct statfs fs;

	if (statfs(path, &fs) != 0)
		return false;
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++)
		if ((uint32_t)fs.f_type == types[i])
			return true;
	return false;
}

const char *slurm_account_key_find(const struct slurm_key_file *file, struct slurm_account_key *out)
{
	/* The client's home may have another path here. */
	const char *const paths[] = {file->path, default_path()};
	const bool is_required = file->use == SLURM_KEY_REQUIRED;
	uint8_t fingerprint[SLURM_KEY_SIZE];

	*out = (struct slurm_account_key){.lack = "does not have the key file"};
	for (size_t i = 0; file->path[0] && i < sizeof(paths) / sizeof(*paths); i++) {
		const int error = paths[i][0] == '/' ? read_key(paths[i], out->bytes) : ENOENT;

		if (error == EINVAL)
			out->lack = "has a damaged key file, or one that is not private, at";
		if (error == ENOENT || error == ENOTDIR || error == EACCES || error == EINVAL)
			continue;
		/* Not as if it were absent: the agent can cause such errors, through limits. */
		if (error != 0)
			return cannot_use(paths[i], error);
		take_fingerprint(out->bytes, fingerprint);
		if (memcmp(fingerprint, file->fingerprint, sizeof(fingerprint)) != 0) {
			out->lack = "has another key than the submitter in";
			continue;
		}
		out->path = paths[i];
		out->is_shared = is_required || strcmp(host_name(), file->host) != 0 ||
				 !is_on_local_disk(paths[i]);
		return NULL;
	}
	if (!is_required)
		return NULL;
	return slurm_printf("this node %s %s, which " SLURM_KEY_VARIABLE
			    " names; put it in a shared directory, with mode 600",
			    out->lack, file->path);
}

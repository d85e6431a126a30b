/* realpath() only proposes a name. Opening that name is what keeps a link inside the directory. */
#include "sched/files/archive/link_target.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/shared/proto/results/result_losses.h"

/* The rest of `path`, or NULL if it is not `directory` or below it. Neither ends with a slash, but for
 * the root. */
static const char *below(const char *directory, const char *path)
{
	const size_t len = strcmp(directory, "/") == 0 ? 0 : strlen(directory);

	if (strncmp(path, directory, len) != 0 || (path[len] != '\0' && path[len] != '/'))
		return NULL;
	return path + len + (path[len] == '/');
}

static void find_written_name(const char *link, const char *target, struct link_target *out)
{
	char text[PATH_MAX] = "", real[PATH_MAX];

	if (readlink(link, text, sizeof(text) - 1) < 0 ||
	    !result_link_resolve(link, text, out->written_name) ||
	    !realpath(out->written_name, real) || strcmp(real, target) != 0)
		out->written_name[0] = '\0';
}

bool link_target_find(const char *link, struct link_target *out)
{
	char root[PATH_MAX], target[PATH_MAX], parent[PATH_MAX], real_parent[PATH_MAX];

	if (!getcwd(root, sizeof(root)) || !realpath(link, target) || !below(root, target))
		return false;
	snprintf(out->name, sizeof(out->name), "%s", below(root, target));
	snprintf(parent, sizeof(parent), "%.*s.", (int)(basename(link) - link), link);
	out->contains_link = !realpath(parent, real_parent) || below(target, real_parent);
	find_written_name(link, target, out);
	return true;
}

int link_target_open(const struct link_target *target)
{
	char component[PATH_MAX];
	int fd = AT_FDCWD;

	errno = ENOENT;
	for (struct bytes rest = bytes_str(target->name); rest.len > 0 && fd != -1;) {
		const int above = fd;

		bytes_to_string(bytes_split(rest, '/', &rest), component, sizeof(component));
		const int access = rest.len > 0 ? O_PATH | O_DIRECTORY : O_RDONLY | O_NONBLOCK;

		fd = openat(above, component, access | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC);
		fd_close(above);
	}
	return fd < 0 ? -1 : fd;
}

bool link_target_is_inside(int fd)
{
	char link[32], root[PATH_MAX], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return getcwd(root, sizeof(root)) && readlink(link, path, sizeof(path) - 1) > 0 &&
	       below(root, path);
}

bool link_target_has_parent_inside(const char *path)
{
	char parent[PATH_MAX];

	snprintf(parent, sizeof(parent), "%.*s.", (int)(basename(path) - path), path);
	AUTO_FD fd = open(parent, O_PATH | O_CLOEXEC);

	return fd >= 0 && link_target_is_inside(fd);
}

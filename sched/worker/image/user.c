/* Reads an image's account files, and restricts the container's root. */
#include "sched/worker/image/user.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/worker/image/cache.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_filter.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/report/report.h"

#define ACCOUNT_FILE_MAX (256u << 20)

static int open_in_image(int image_fd, const char *path)
{
	struct linux_open_how how = {.flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC,
				     .resolve = RESOLVE_IN_ROOT};
	AUTO_FD root = directory_open(image_fd, IMAGE_ROOT);
	int fd;

	if (root < 0) /* a stacked image has copies */
		return openat(image_fd, basename(path), O_RDONLY | O_CLOEXEC);
	do /* any rename or mount on the machine can interrupt the lookup of a link with `..` */
		fd = (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
	while (fd < 0 && errno == EAGAIN);
	return fd;
}

static bool save_copy(int merged_fd, int image_fd, const char *path)
{
	AUTO_BUFFER text = BUFFER_INIT(ACCOUNT_FILE_MAX);
	AUTO_FD fd = open_in_image(merged_fd, path);
	const bool is_readable = fd >= 0 && fd_read_all(fd, &text);

	return !is_readable || file_replace_at(image_fd, basename(path), buffer_bytes(&text));
}

bool image_user_save_accounts(int merged_fd, int image_fd)
{
	return save_copy(merged_fd, image_fd, "/etc/passwd") &&
	       save_copy(merged_fd, image_fd, "/etc/group");
}

/* A number needs no entry. */
static bool find_user(int image_fd, const char *name, struct image_user *out)
{
	const bool is_number = text_to_u32(name, &out->uid) == OK;
	FILE *file = fdopen(open_in_image(image_fd, "/etc/passwd"), "r");
	const struct passwd *entry = NULL;

	while (file && (entry = fgetpwent(file)))
		if (is_number ? entry->pw_uid == out->uid : strcmp(entry->pw_name, name) == 0) {
			*out = (struct image_user){.uid = entry->pw_uid, .gid = entry->pw_gid};
			snprintf(out->home, sizeof(out->home), "%s",
				 entry->pw_dir && entry->pw_dir[0] ? entry->pw_dir : "/");
			break;
		}
	if (file)
		fclose(file);
	return is_number || entry || strcmp(name, "root") == 0;
}

static bool find_group(int image_fd, const char *name, uint32_t *gid)
{
	if (text_to_u32(name, gid) == OK)
		return true;
	FILE *file = fdopen(open_in_image(image_fd, "/etc/group"), "r");
	const struct group *entry = NULL;

	while (file && (entry = fgetgrent(file)))
		if (strcmp(entry->gr_name, name) == 0) {
			*gid = entry->gr_gid;
			break;
		}
	if (file)
		fclose(file);
	return entry != NULL;
}

bool image_user_find(int image_fd, const char *text, struct image_user *out)
{
	const char *group = strchr(text, ':');
	char name[256];

	*out = (struct image_user){.home = "/"};
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(text, ":"), text);
	return (find_user(image_fd, name[0] ? name : "0", out) &&
		(!group || !group[1] || find_group(image_fd, group + 1, &out->gid))) ||
	       report("the image's user %s is not in its /etc/passwd or /etc/group", text);
}

static bool names_root(struct bytes name)
{
	return name.len == 0 || bytes_equal(name, BYTES("0")) || bytes_equal(name, BYTES("root"));
}

bool image_user_is_root(const char *text)
{
	struct bytes group;
	const struct bytes user = bytes_split(bytes_str(text), ':', &group);

	return names_root(user) && names_root(group);
}

bool image_user_restrict(void)
{
	/* Those of Docker's defaults that have an effect here. They apply only to the account's own
	 * files and processes. */
	const uint64_t kept = 1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER |
			      1u << CAP_FSETID | 1u << CAP_KILL | 1u << CAP_SETGID |
			      1u << CAP_SETUID | 1u << CAP_SETPCAP | 1u << CAP_SYS_CHROOT;
	struct stat st;
	const bool has_own_terminals = stat("/dev/pts/ptmx", &st) == 0 && st.st_uid == 0;

	if (!id_filter_ignore_chown(geteuid() == 0 ? id_range_count() : UINT32_MAX,
				    !has_own_terminals))
		return report("cannot install a system call filter: %s", strerror(errno));
	for (unsigned capability = 0; capability < 64; capability++)
		if (!(kept >> capability & 1) && prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) != 0)
			return errno == EINVAL ||
			       report("cannot drop capabilities: %s", strerror(errno));
	return true;
}

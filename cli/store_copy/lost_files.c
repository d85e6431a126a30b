/* Each line of the list has a blob's id, a space, and what needs that file. */
#include "cli/store_copy/lost_files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define LIST_SIZE_MAX (SIZE_MAX / 2)

struct list_path {
	char s[PATH_MAX + sizeof(".lost")];
};

static struct list_path list_path(const char *path)
{
	struct list_path list;

	snprintf(list.s, sizeof(list.s), "%s.lost", path);
	return list;
}

/* An unreadable list counts as empty, which at worst keeps one backup too many. */
static struct kv *read_listed(const char *path)
{
	AUTO_BUFFER text = BUFFER_INIT(LIST_SIZE_MAX);
	struct kv *listed = kv_open(LIST_SIZE_MAX);

	if (!file_read_at(AT_FDCWD, list_path(path).s, &text))
		return listed;
	for (struct bytes rest = buffer_bytes(&text), needed_by; rest.len > 0;) {
		const struct bytes id =
			bytes_split(bytes_split(rest, '\n', &rest), ' ', &needed_by);

		(void)!kv_put(listed, id, BYTES(""));
	}
	return listed;
}

/* A file that is uploaded again can be lost again, so the code alone may name an older backup. */
static void choose_name(const char *path, uint32_t code, struct kept_backup *out)
{
	do
		snprintf(out->path, sizeof(out->path), "%s.before-loss-%08" PRIx32, path, code++);
	while (access(out->path, F_OK) == 0);
}

bool lost_files_keep_earlier(const struct kv *lost, const char *path, struct kept_backup *out)
{
	struct bytes id = {0}, unused;
	bool has_new_loss = false;
	uint32_t code = 0;

	out->path[0] = '\0';
	if (kv_count(lost) == 0 || access(path, F_OK) != 0)
		return true;
	struct kv *listed = read_listed(path);

	while (kv_next(lost, id, &id, &unused) == OK) {
		has_new_loss = has_new_loss || kv_get(listed, id, &unused) != OK;
		code = crc32c(code, id);
	}
	kv_close(listed);
	if (!has_new_loss)
		return true;
	choose_name(path, code, out);
	/* Some file systems have no links. */
	return link(path, out->path) == 0 || rename(path, out->path) == 0;
}

bool lost_files_write_list(const struct kv *lost, const char *path)
{
	const struct list_path list = list_path(path);
	AUTO_BUFFER text = BUFFER_INIT(LIST_SIZE_MAX);
	struct bytes id = {0}, needed_by;

	if (unlink(list.s) != 0 && errno != ENOENT)
		return false;
	if (kv_count(lost) == 0)
		return true;
	while (kv_next(lost, id, &id, &needed_by) == OK) {
		buffer_must_append(&text, id);
		buffer_must_append(&text, BYTES(" "));
		buffer_must_append(&text, needed_by);
		buffer_must_append(&text, BYTES("\n"));
	}
	AUTO_FD fd = open(list.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	return fd >= 0 && fd_write_all(fd, buffer_bytes(&text));
}

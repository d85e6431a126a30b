/* Finds, locks, reads and writes a watcher's state. */
#include "cli/watcher/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/watcher/wakeup.h"
#include "core/base/bytes_ops.h"
#include "core/os/fd.h"

#define FIRST_LINE    BYTES("witan job watcher 1\n")
#define FILE_SIZE_MAX ((size_t)(EVENT_QUEUE_MAX + 1) * JOB_EVENT_SIZE_MAX)
#define NAME_BYTES    8u

static const char *absolute_variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] == '/' ? value : NULL;
}

int state_file_choose_path(struct state_file *file, const char *unit_file, struct bytes identity)
{
	const char *of_unit = absolute_variable("STATE_DIRECTORY");
	const char *of_user = absolute_variable("XDG_STATE_HOME");
	const char *home = absolute_variable("HOME");
	uint8_t hash[crypto_generichash_BYTES];
	char directory[PATH_MAX - 32], name[2 * NAME_BYTES + 1];

	/* A service keeps its place when its arguments change. systemd may list several directories. */
	if (of_unit) {
		snprintf(file->path, sizeof(file->path), "%.*s/%s", (int)strcspn(of_unit, ":"),
			 of_unit, unit_file);
		return EXIT_OK;
	}
	if (!of_user && !home)
		return fail(EXIT_USAGE, "HOME is not set, so the watcher needs --state-file");
	snprintf(directory, sizeof(directory), "%s%s/witan", of_user ? of_user : home,
		 of_user ? "" : "/.local/state");
	if (directory_create(directory, 0700) != OK)
		return fail(EXIT_ERROR, "cannot create %s: %s; choose a place with --state-file",
			    directory, strerror(errno));
	crypto_generichash(hash, sizeof(hash), identity.data, identity.len, NULL, 0);
	snprintf(file->path, sizeof(file->path), "%s/watch-%s", directory,
		 sodium_bin2hex(name, sizeof(name), hash, NAME_BYTES));
	return EXIT_OK;
}

static int lock(struct state_file *file)
{
	char path[PATH_MAX + 8];

	snprintf(path, sizeof(path), "%s.lock", file->path);
	file->lock_fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (file->lock_fd < 0)
		return fail(EXIT_ERROR, "cannot open %s: %s", path, strerror(errno));
	if (flock(file->lock_fd, LOCK_EX | LOCK_NB) == 0)
		return EXIT_OK;
	if (errno != EWOULDBLOCK)
		return fail(EXIT_ERROR, "cannot lock %s: %s", path, strerror(errno));
	return fail(EXIT_ERROR,
		    "another watcher is using %s; stop it, or give this one its own --state-file",
		    file->path);
}

static bool decode_queue(struct bytes content, void *state)
{
	struct event_queue *queue = state;
	struct job_events_page page;
	struct job_event event;

	if (!bytes_strip_prefix(&content, FIRST_LINE))
		return false;
	if (job_events_page_decode(content, &page) != OK)
		return false;
	queue->cursor = page.next;
	while (page.events.len > 0) {
		if (queue->count == EVENT_QUEUE_MAX || job_event_take(&page.events, &event) != OK)
			return false;
		event_queue_add(queue, &event);
	}
	return true;
}

static int load(struct state_file *file, const struct state_format *format, void *state)
{
	AUTO_BUFFER content = BUFFER_INIT(format->size_max);
	const enum err err = file_read(file->path, &content);

	file->exists = err != ERR_NOT_FOUND;
	if (file->exists && err != OK && err != ERR_TOO_BIG)
		return fail(EXIT_ERROR, "cannot read %s: %s", file->path, err_text(err));
	if (file->exists && (err != OK || !format->decode(buffer_bytes(&content), state)))
		return fail(EXIT_CONFIG, "%s is damaged, %s", file->path, format->if_damaged);
	return EXIT_OK;
}

int state_file_open_as(struct state_file *file, const struct state_format *format, void *state)
{
	struct stat info;

	file->lock_fd = -1;
	/* Saving would replace it, even if it is a device or a link. */
	if (lstat(file->path, &info) == 0 && !S_ISREG(info.st_mode))
		return fail(EXIT_USAGE, "the state file %s is not a regular file", file->path);
	const int code = lock(file);

	return code == EXIT_OK ? load(file, format, state) : code;
}

int state_file_open(struct state_file *file, struct event_queue *queue)
{
	static const struct state_format format = {
		.size_max = FILE_SIZE_MAX,
		.decode = decode_queue,
		.if_damaged = "or is not the state of a job watcher; without that file, the "
			      "watcher reports only what happens from then on"};

	return state_file_open_as(file, &format, queue);
}

void state_file_close(struct state_file *file)
{
	fd_close(file->lock_fd);
	file->lock_fd = -1;
}

static enum err encode(const struct event_queue *queue, struct buffer *out)
{
	const struct queued_event *item = TAILQ_FIRST(&queue->events);
	AUTO_BUFFER events = BUFFER_INIT(FILE_SIZE_MAX);
	enum err err = buffer_append(out, FIRST_LINE);

	for (; item && err == OK; item = TAILQ_NEXT(item, link))
		err = job_event_encode(&item->event, &events);
	const struct job_events_page page = {.next = queue->cursor,
					     .events = buffer_bytes(&events)};

	if (err == OK)
		err = job_events_page_encode(&page, out);
	return err;
}

static enum err sync_directory(const struct state_file *file)
{
	char path[PATH_MAX];

	memcpy(path, file->path, sizeof(path));
	AUTO_FD fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return ERR_IO;
	return fsync(fd) == 0 ? OK : ERR_IO;
}

enum err state_file_write(struct state_file *file, struct bytes content)
{
	enum err err = file_write(file->path, content, 0600, (gid_t)-1);

	/* A power cut may undo a later version, but must not leave none. */
	if (err == OK && !file->exists)
		err = sync_directory(file);
	if (err == OK)
		file->exists = true;
	return err;
}

enum err state_file_save(struct state_file *file, const struct event_queue *queue)
{
	AUTO_BUFFER content = BUFFER_INIT(FILE_SIZE_MAX);
	const enum err err = encode(queue, &content);

	return err == OK ? state_file_write(file, buffer_bytes(&content)) : err;
}

void state_file_log_result(const struct state_file *file, enum err err, bool *is_failing)
{
	if (err != OK && !*is_failing)
		wakeup_log("cannot write %s: %s; continuing, but a restart will repeat events",
			   file->path, err_text(err));
	if (err == OK && *is_failing)
		wakeup_log("wrote %s again", file->path);
	*is_failing = err != OK;
}

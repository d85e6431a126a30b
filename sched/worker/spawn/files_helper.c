/* Descriptors for a job that has files. */
#include "sched/worker/spawn/files_helper.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/messages/session_protocol.h"
#include "sched/shared/proto/results/results_footer.h"
#include "sched/worker/os/session_socket.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/upload_parts.h"

/* A job can write its own archive, and must not shorten its usage by more than this. */
#define SAVE_AGE_MAX_US UINT64_C(10000000)

static_assert(FILES_INPUT_FD == FILES_UPLOAD_FD + HELPER_INPUT &&
		      FILES_RESULTS_FD == FILES_UPLOAD_FD + HELPER_RESULTS &&
		      SESSION_PROGRAM_FD == FILES_UPLOAD_FD + HELPER_SESSION_PROGRAM &&
		      SESSION_LISTENER_FD == FILES_UPLOAD_FD + HELPER_SESSION_LISTENER &&
		      FILES_BUNDLE_FD == FILES_UPLOAD_FD + HELPER_BUNDLE &&
		      FILES_RESTORE_FD == FILES_UPLOAD_FD + HELPER_RESTORE &&
		      FILES_SAVE_FD == FILES_UPLOAD_FD + HELPER_SAVE,
	      "the helper's descriptors must be consecutive");
static_assert(SECRET_FIRST_FD + SECRETS_MAX < FILES_UPLOAD_FD &&
		      FILES_UPLOAD_FD + HELPER_FD_COUNT < HIGH_FD,
	      "the helper's descriptors must not overlap secrets or staged descriptors");

bool files_helper_is_installed(void)
{
	char path[PATH_MAX];

	helper_find(FILES_HELPER, path);
	return access(path, X_OK) == 0;
}

bool open_staged(const char *path, int flags, int *fd, struct os_error *error)
{
	*fd = fd_move_up(open(path, flags | O_CLOEXEC, 0600), HIGH_FD);
	return *fd >= 0 || os_error_set(error, "open", path);
}

static bool open_blob(const char *out_path, const struct blob_id *blob, int *fd,
		      struct os_error *error)
{
	char path[PATH_MAX];

	if (blob->size == 0)
		return true;
	snprintf(path, sizeof(path), "%.*s/%s", (int)job_dirs_data_length(out_path), out_path,
		 blob_id_path(blob).s);
	return open_staged(path, O_RDONLY | O_NOFOLLOW, fd, error) || blob_open_failed(error, path);
}

static bool open_upload(const char *out_path, const struct blob_id *upload, int *fd,
			struct part_sender **early, struct os_error *error)
{
	const struct bytes data_dir = bytes_of(out_path, job_dirs_data_length(out_path));

	return open_blob(out_path, upload, fd, error) &&
	       (upload->parts_size == 0 || upload_parts_open(data_dir, upload, fd, early, error));
}

static void find_archive(const char *out_path, const char *name, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%.*s/%s", (int)(strrchr(out_path, '/') - out_path), out_path,
		 name);
}

static bool create_archive(const struct spawn_request *spawn, const char *name, int *fd,
			   struct os_error *error)
{
	const int truncation = spawn->only_packs ? 0 : O_TRUNC;
	char path[PATH_MAX];

	find_archive(spawn->stdout_path, name, path);
	return open_staged(path, O_WRONLY | O_CREAT | O_NOFOLLOW | truncation, fd, error);
}

static struct bytes read_at(int fd, uint8_t *data, size_t size, uint64_t offset)
{
	const ssize_t len = pread(fd, data, size, (off_t)offset);

	return bytes_of(data, len > 0 ? (size_t)len : 0);
}

uint64_t files_helper_end_time_us(const char *out_path, uint64_t wall_us)
{
	uint8_t data[RESULTS_TRAILER_MAX];
	char path[PATH_MAX];

	find_archive(out_path, RESULTS_FILE, path);
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return wall_us;
	const uint64_t end = results_archive_end(read_at(fd, data, RESULTS_HEADER_SIZE, 0));
	const uint64_t saved_us = results_footer_time_us(
		read_at(fd, data, sizeof(data), results_patterns_offset(end)));

	close(fd);
	if (saved_us == 0 || saved_us > wall_us)
		return wall_us;
	return wall_us - min_u64(wall_us - saved_us, SAVE_AGE_MAX_US);
}

void files_helper_discard_checkpoint(const char *out_path)
{
	char path[PATH_MAX];

	find_archive(out_path, CHECKPOINT_FILE, path);
	(void)unlink(path);
}

static bool open_session(const struct spawn_request *spawn, int fds[HELPER_FD_COUNT],
			 struct os_error *error)
{
	const int fd =
		session_socket_listen(bytes_str(session_socket_name(spawn->job, spawn->session).s));

	fds[HELPER_SESSION_LISTENER] = fd_move_up(fd, HIGH_FD);
	if (fds[HELPER_SESSION_LISTENER] < 0)
		return os_error_set(error, "create the session's socket", "");
	return open_staged("/proc/self/exe", O_PATH, &fds[HELPER_SESSION_PROGRAM], error);
}

static bool open_inputs(const struct spawn_request *spawn, const struct job_files *files,
			int fds[HELPER_FD_COUNT], struct part_sender **parts,
			struct os_error *error)
{
	const char *out = spawn->stdout_path;

	return open_upload(out, &files->upload, &fds[HELPER_UPLOAD], spawn->is_early ? parts : NULL,
			   error) &&
	       open_blob(out, &files->inputs.bundle, &fds[HELPER_BUNDLE], error) &&
	       open_blob(out, &files->checkpoint.blob, &fds[HELPER_RESTORE], error) &&
	       open_blob(out, &files->input, &fds[HELPER_INPUT], error);
}

/* The cache may have evicted some since the job started. A packer does without those. */
static void open_remaining_inputs(const char *out, const struct job_files *files,
				  int fds[HELPER_FD_COUNT])
{
	struct os_error ignored;

	if (!open_upload(out, &files->upload, &fds[HELPER_UPLOAD], NULL, &ignored)) {
		fd_close(fds[HELPER_UPLOAD]);
		fds[HELPER_UPLOAD] = -1;
	}
	(void)open_blob(out, &files->inputs.bundle, &fds[HELPER_BUNDLE], &ignored);
	(void)open_blob(out, &files->checkpoint.blob, &fds[HELPER_RESTORE], &ignored);
}

bool files_helper_open(const struct spawn_request *spawn, int fds[HELPER_FD_COUNT],
		       struct part_sender **parts, struct os_error *error)
{
	struct job_files files;
	char path[PATH_MAX];
	struct unpack u = unpack_of(spawn->files);

	if (!id_is_none(spawn->session) && !spawn->only_packs && !open_session(spawn, fds, error))
		return false;
	if (spawn->files.len == 0)
		return true;
	job_files_decode(&u, &files);
	must(unpack_done(&u)); /* encoded by the keeper's core */
	helper_find(FILES_HELPER, path);
	if (!open_staged(path, O_PATH, &fds[HELPER_PROGRAM], error))
		return false;
	if (spawn->only_packs)
		open_remaining_inputs(spawn->stdout_path, &files, fds);
	else if (!open_inputs(spawn, &files, fds, parts, error))
		return false;
	return (files.download.len == 0 ||
		create_archive(spawn, RESULTS_FILE, &fds[HELPER_RESULTS], error)) &&
	       (files.checkpoint.path.len == 0 || spawn->only_packs ||
		create_archive(spawn, CHECKPOINT_FILE, &fds[HELPER_SAVE], error));
}

/* The descriptors of a launch. */
#include "sched/worker/launcher/os/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/worker/spawn/exec_child.h"

struct descriptor {
	mode_t type; /* 0: it is not the keeper's */
	long file_system;
};

static struct descriptor describe(int fd, uid_t keeper_uid)
{
	struct statfs fs;
	struct stat st;

	/* A keeper that runs as root creates its files as the owner of the data directory. */
	if (fstat(fd, &st) != 0 || fstatfs(fd, &fs) != 0 ||
	    (st.st_uid != keeper_uid && keeper_uid != 0))
		return (struct descriptor){0};
	return (struct descriptor){st.st_mode & S_IFMT, fs.f_type};
}

static bool reject(struct launch_plan *plan, const char *what)
{
	errno = EBADF;
	return os_error_set(&plan->error, what, "");
}

static bool copy(struct launch_plan *plan, int fd, int lowest, int *out)
{
	*out = fcntl(fd, F_DUPFD_CLOEXEC, lowest);
	return *out >= 0 || os_error_set(&plan->error, "dup", "");
}

/* The user gets the pipe, so that the job can reopen it as /dev/stdout. */
static bool adopt_output(struct launch_plan *plan, int fd, uid_t keeper_uid, int *out)
{
	if (describe(fd, keeper_uid).file_system != PIPEFS_MAGIC ||
	    (fcntl(fd, F_GETFL) & (O_ACCMODE | O_PATH)) != O_WRONLY)
		return reject(plan, "the job's output is not a pipe of the keeper");
	return (fchown(fd, plan->user.uid, plan->user.gid) == 0 ||
		os_error_set(&plan->error, "chown the output pipe", "")) &&
	       copy(plan, fd, 0, out);
}

static bool adopt_cgroup(struct launch_plan *plan, int fd, uid_t keeper_uid, uint32_t index)
{
	const struct descriptor d = describe(fd, keeper_uid);
	const bool is_v2 = d.file_system == CGROUP2_SUPER_MAGIC;

	if (d.type != S_IFDIR || (!is_v2 && d.file_system != CGROUP_SUPER_MAGIC))
		return reject(plan, "the job's cgroup is not the keeper's");
	if (is_v2 && index == CONTROLLER_COUNT && exec_child_has_clone3())
		return copy(plan, fd, 0, &plan->cgroup_fd);
	plan->join_fds[index] = openat(fd, "cgroup.procs", O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	return plan->join_fds[index] >= 0 || os_error_set(&plan->error, "open cgroup.procs", "");
}

/* In the kernel's own file systems, what a write does can depend on who writes. */
static bool is_plain_file(struct descriptor d)
{
	return d.type == S_IFREG && d.file_system != PROC_SUPER_MAGIC &&
	       d.file_system != SYSFS_MAGIC && d.file_system != CGROUP_SUPER_MAGIC &&
	       d.file_system != CGROUP2_SUPER_MAGIC;
}

/* The signed options decide which descriptors the job gets. Its helpers act on those that are open,
 * so the keeper may neither add one nor leave one out. A packer needs only its archive. */
static bool adopt_helper_files(struct launch_plan *plan, const int fds[HELPER_FD_COUNT],
			       uid_t keeper_uid, const struct exec_options *options,
			       bool only_packs)
{
	const struct job_files *files = &options->files;
	const struct {
		bool is_needed, is_socket;
	} expected[HELPER_FD_COUNT] = {
		[HELPER_UPLOAD] = {files->upload.size > 0, files->upload.parts_size > 0},
		[HELPER_INPUT] = {files->input.size > 0, false},
		[HELPER_RESULTS] = {files->download.len > 0, false},
		[HELPER_SESSION_LISTENER] = {options->session.kind != SESSION_NONE, true},
		[HELPER_BUNDLE] = {files->inputs.bundle.size > 0, false},
		[HELPER_RESTORE] = {files->checkpoint.blob.size > 0, false},
		[HELPER_SAVE] = {files->checkpoint.path.len > 0, false},
	};

	for (uint32_t i = 0; i < HELPER_FD_COUNT; i++) {
		if (!expected[i].is_needed || (only_packs && i != HELPER_RESULTS && fds[i] < 0))
			continue;
		if (fds[i] < 0)
			return reject(plan, "the keeper did not send a file of the job");
		if (expected[i].is_socket ? !descriptor_leads_to_keeper(fds[i], keeper_uid)
					  : !is_plain_file(describe(fds[i], keeper_uid)))
			return reject(plan, "a file of the job is not the keeper's");
		if (!copy(plan, fds[i], HIGH_FD, &plan->helper_fds[i]))
			return false;
	}
	return true;
}

/* It only moves the job's warning, and the keeper decides the timeout anyway. */
static bool adopt_deadline_notice(struct launch_plan *plan, int fd, uid_t keeper_uid)
{
	if (fd < 0 || !is_plain_file(describe(fd, keeper_uid)) || !deadline_notice_is_at(fd))
		return true;
	return copy(plan, fd, HIGH_FD, &plan->helper_fds[HELPER_DEADLINE]);
}

/* UPGRADE_FROM(0.6.0): its keeper sends none, so this cannot insist on one for a job with files. */
static bool adopt_status(struct launch_plan *plan, int fd, uid_t keeper_uid)
{
	if (fd < 0 || !is_plain_file(describe(fd, keeper_uid)) || !supervisor_status_is_at(fd))
		return true;
	return copy(plan, fd, HIGH_FD, &plan->helper_fds[HELPER_STATUS]);
}

static bool open_program(struct launch_plan *plan, const char *name, int *out)
{
	char path[PATH_MAX];

	helper_find(name, path);
	return open_staged(path, O_PATH, out, &plan->error);
}

bool descriptors_adopt(struct launch_plan *plan, const int fds[LAUNCHER_FD_COUNT], uid_t keeper_uid,
		       const struct exec_options *options, bool only_packs)
{
	const int *cgroups = &fds[LAUNCHER_FD_CGROUP], *helpers = &fds[LAUNCHER_FD_HELPER];

	if (!adopt_output(plan, fds[LAUNCHER_FD_STDOUT], keeper_uid,
			  &plan->write_fds[STREAM_OUT]) ||
	    !adopt_output(plan, fds[LAUNCHER_FD_STDERR], keeper_uid, &plan->write_fds[STREAM_ERR]))
		return false;
	for (uint32_t i = 0; i <= CONTROLLER_COUNT; i++)
		if (cgroups[i] >= 0 && !adopt_cgroup(plan, cgroups[i], keeper_uid, i))
			return false;
	const bool has_files = job_files_any(&options->files);
	const bool has_session = options->session.kind != SESSION_NONE;

	if (exec_command_is_wrapped(options) && !open_program(plan, IMAGE_HELPER, &plan->image_fd))
		return false;
	if (!adopt_helper_files(plan, helpers, keeper_uid, options, only_packs) ||
	    !adopt_deadline_notice(plan, helpers[HELPER_DEADLINE], keeper_uid) ||
	    !adopt_status(plan, helpers[HELPER_STATUS], keeper_uid))
		return false;
	return (!has_files ||
		open_program(plan, FILES_HELPER, &plan->helper_fds[HELPER_PROGRAM])) &&
	       (!has_session ||
		open_program(plan, "witan", &plan->helper_fds[HELPER_SESSION_PROGRAM]));
}

/* Any other peer might obey a message because root sent it. */
bool descriptor_leads_to_keeper(int fd, uid_t keeper_uid)
{
	socklen_t domain_size = sizeof(int);
	int domain = 0;

	return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &domain_size) == 0 &&
	       domain == AF_UNIX && fd_peer_uid(fd) == keeper_uid;
}

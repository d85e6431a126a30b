/* Creates the user namespace for jobs. This runs as root, and takes no input from the agent. */
#include "sched/worker/os/job_namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/securebits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"

/* Above the ranges of systemd's containers, SSSD and FreeIPA, and below 2^31. */
#define DEFAULT_FIRST_UID 0x78000000u
#define DEFAULT_UID_COUNT 0x04000000u
#define FIRST_UID_MIN     1000u /* system accounts lie below */

bool job_namespace_parse_uids(const char *text, struct job_namespace *ns)
{
	const size_t len = strcspn(text, ":");
	char first[16] = "";

	if (len >= sizeof(first) || text[len] != ':')
		return false;
	memcpy(first, text, len);
	return text_to_u32(first, &ns->first_uid) == OK &&
	       text_to_u32(text + len + 1, &ns->uid_count) == OK &&
	       ns->first_uid >= FIRST_UID_MIN && ns->uid_count >= 2 &&
	       ns->uid_count <= UINT32_MAX - ns->first_uid;
}

void job_namespace_init(struct job_namespace *ns)
{
	const char *range = getenv(JOB_UIDS_VARIABLE);

	*ns = (struct job_namespace){
		.fd = -1, .first_uid = DEFAULT_FIRST_UID, .uid_count = DEFAULT_UID_COUNT};
	if (range != NULL && !job_namespace_parse_uids(range, ns))
		ns->error =
			(struct os_error){"WITAN_JOB_UIDS must be FIRST:COUNT, at least 1000:2"};
	ns->needs_sandboxes = geteuid() != 0;
}

pid_t job_namespace_fork(void)
{
#ifdef __s390__
	return (pid_t)syscall(SYS_clone, 0L, (long)(CLONE_FILES | SIGCHLD), 0L, 0L, 0L);
#else
	return (pid_t)syscall(SYS_clone, (long)(CLONE_FILES | SIGCHLD), 0L, 0L, 0L, 0L);
#endif
}

/* In a child: create a namespace that `uid` owns, put it on `fd`, and stop. Capabilities are kept
 * until then, because some systems let only root create one. Exits with errno on failure. */
[[noreturn]] static void hold_namespace(int fd, uid_t uid, gid_t gid)
{
	if (prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP, 0, 0, 0) != 0 ||
	    setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
		_exit(errno);
	/* Whatever fs.suid_dumpable says, the user must not trace a process with root's descriptors. */
	if (prctl(PR_SET_DUMPABLE, 0) != 0 || unshare(CLONE_NEWUSER) != 0)
		_exit(errno);
	int own_fd = open("/proc/self/ns/user", O_RDONLY | O_CLOEXEC);
	if (own_fd < 0 || dup3(own_fd, fd, O_CLOEXEC) < 0)
		_exit(errno);
	close(own_fd);
	kill(getpid(), SIGSTOP);
	_exit(EINTR);
}

static bool write_map(pid_t pid, const char *file, const char *map)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	return write_file_string(path, map);
}

static void format_map(const struct job_namespace *ns, uint32_t node_id, int group_count,
		       char map[ID_MAP_MAX])
{
	size_t len = (size_t)snprintf(map, ID_MAP_MAX, "%u %u 1\n%u %u %u\n", node_id, node_id,
				      ns->first_uid, ns->first_uid, ns->uid_count);

	for (int i = 0; i < group_count; i++)
		len += (size_t)snprintf(map + len, ID_MAP_MAX - len, "%u %u 1\n", ns->groups[i],
					ns->groups[i]);
}

/* The groups of root and of the node would undo the isolation. */
static bool collect_groups(struct job_namespace *ns, gid_t node_gid)
{
	const int count = getgroups(JOB_GROUPS_MAX, ns->groups);
	gid_t previous = 0; /* the list is sorted, and may repeat a group */

	for (int i = 0; i < count; i++)
		if (ns->groups[i] != previous && ns->groups[i] != node_gid) {
			previous = ns->groups[i];
			ns->groups[ns->group_count++] = previous;
		}
	return count >= 0 || os_error_set(&ns->error, "more than 32 groups: getgroups", "");
}

static bool create_on(int fd, uid_t uid, gid_t gid, const struct id_maps *maps,
		      struct os_error *error)
{
	const pid_t pid = job_namespace_fork();
	int status;

	if (pid == 0)
		hold_namespace(fd, uid, gid);
	if (pid < 0 || waitpid(pid, &status, WUNTRACED) != pid)
		return os_error_set(error, "clone", "");
	if (!WIFSTOPPED(status)) {
		errno = WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
		return os_error_set(error, "create a user namespace", "");
	}
	bool mapped = false;

	if (!write_map(pid, "uid_map", maps->uids))
		os_error_set(error, maps->action, "uid_map");
	else if (!write_map(pid, "gid_map", maps->gids))
		os_error_set(error, maps->action, "gid_map");
	else
		mapped = true;
	if (kill(pid, SIGKILL) == 0)
		waitpid(pid, NULL, 0);
	return mapped;
}

int job_namespace_open(uid_t uid, gid_t gid, const struct id_maps *maps, struct os_error *error)
{
	const int fd = open("/dev/null", O_RDONLY | O_CLOEXEC); /* reserves the number */

	if (fd < 0)
		os_error_set(error, "open", "/dev/null");
	else if (create_on(fd, uid, gid, maps, error))
		return fd;
	fd_close(fd);
	return -1;
}

void job_namespace_create(struct job_namespace *ns, uid_t uid, gid_t gid)
{
	struct id_maps maps = {.action = "write WITAN_JOB_UIDS to"};

	job_namespace_init(ns);
	if (ns->error.text[0] != '\0' || ns->needs_sandboxes || !collect_groups(ns, gid) ||
	    uid == 0)
		return;
	format_map(ns, uid, 0, maps.uids);
	format_map(ns, gid, ns->group_count, maps.gids);
	ns->fd = job_namespace_open(uid, gid, &maps, &ns->error);
}

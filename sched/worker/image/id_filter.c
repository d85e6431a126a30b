/* Seccomp programs. They are a convenience, and no boundary: the kernel checks every id itself. */
#include "sched/worker/image/id_filter.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/os/linux_compat.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/report/report.h"

#define LOW_WORD     (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0)
#define UNCHANGED_ID UINT32_MAX
/* sshd gives each terminal to this group. That would fail with the worker's terminals. */
#define TTY_GID 5

#define LOAD(member, offset)                                                                       \
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member) + (offset))
#define SKIP_IF(test, value, count)     BPF_JUMP(BPF_JMP | (test) | BPF_K, value, count, 0)
#define SKIP_UNLESS(test, value, count) BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, count)
#define ALLOW                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define SUCCEED                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO)
#define NOTIFY                          BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)
#define LOAD_NATIVE_CALL                LOAD(arch, 0), SKIP_IF(BPF_JEQ, LINUX_NATIVE_ABI, 1), ALLOW, LOAD(nr, 0)

/* Four instructions. */
#define SUCCEED_FROM(argument, id)                                                                 \
	LOAD(args[argument], LOW_WORD), SKIP_IF(BPF_JEQ, UNCHANGED_ID, 2),                         \
		SKIP_UNLESS(BPF_JGE, id, 1), SUCCEED
#define IGNORE_CHOWN(call, uid_argument, id, gid)                                                  \
	SKIP_UNLESS(BPF_JEQ, call, 11), SUCCEED_FROM(uid_argument, id),                            \
		SUCCEED_FROM((uid_argument) + 1, id), SKIP_UNLESS(BPF_JEQ, gid, 1), SUCCEED, ALLOW
#define WATCH_SWITCH(call, argument, id)                                                           \
	SKIP_UNLESS(BPF_JEQ, call, 5), LOAD(args[argument], LOW_WORD),                             \
		SKIP_IF(BPF_JEQ, UNCHANGED_ID, 2), SKIP_IF(BPF_JEQ, id, 1), NOTIFY, ALLOW

static int install(struct sock_fprog program, unsigned flags)
{
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
		return -1;
	/* The flag avoids the slow mitigations that older kernels tie to any filter. */
	return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
			    flags | SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}

bool id_filter_ignore_chown(uint32_t id_count, bool ignores_tty_group)
{
	const uint32_t first_ignored = id_count > 1 ? id_count : 0;
	const uint32_t ignored_gid = ignores_tty_group ? TTY_GID : first_ignored;
	struct sock_filter filter[] = {
		LOAD_NATIVE_CALL,
		IGNORE_CHOWN(SYS_fchown, 1, first_ignored, ignored_gid),
		IGNORE_CHOWN(SYS_fchownat, 2, first_ignored, ignored_gid),
#ifdef SYS_chown
		IGNORE_CHOWN(SYS_chown, 1, first_ignored, ignored_gid),
		IGNORE_CHOWN(SYS_lchown, 1, first_ignored, ignored_gid),
#endif
		SKIP_UNLESS(BPF_JEQ, SYS_setgroups, 1),
		BPF_STMT(BPF_RET | BPF_K, id_count > 1 ? SECCOMP_RET_ALLOW : SECCOMP_RET_ERRNO),
		ALLOW,
	};

	return install((struct sock_fprog){sizeof(filter) / sizeof(*filter), filter}, 0) == 0;
}

int id_filter_watch_switches(const struct image_user *user)
{
	struct sock_filter filter[] = {
		LOAD_NATIVE_CALL,
		WATCH_SWITCH(SYS_setuid, 0, user->uid),
		WATCH_SWITCH(SYS_setreuid, 1, user->uid),
		WATCH_SWITCH(SYS_setresuid, 1, user->uid),
		WATCH_SWITCH(SYS_setgid, 0, user->gid),
		WATCH_SWITCH(SYS_setregid, 1, user->gid),
		WATCH_SWITCH(SYS_setresgid, 1, user->gid),
		ALLOW,
	};

	return install((struct sock_fprog){sizeof(filter) / sizeof(*filter), filter},
		       SECCOMP_FILTER_FLAG_NEW_LISTENER);
}

void id_filter_explain_switch(int fd)
{
	static bool has_explained;
	struct seccomp_notif waiting = {0};

	if (ioctl(fd, SECCOMP_IOCTL_NOTIF_RECV, &waiting) != 0)
		return;
	const int call = waiting.data.nr;
	const bool is_user = call == SYS_setuid || call == SYS_setreuid || call == SYS_setresuid;
	const uint32_t id =
		(uint32_t)waiting.data.args[call == SYS_setuid || call == SYS_setgid ? 0 : 1];
	struct seccomp_notif_resp response = {.id = waiting.id,
					      .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};

	/* Servers try to become root again, to verify that they cannot. */
	if (!has_explained && id != 0) {
		has_explained = true;
		report_hint(
			"the job cannot switch to %s %u, because its container has only one user; "
			"start it as that user with --image-user, or see "
			"USERS in witan-image(1)",
			is_user ? "uid" : "gid", id);
		if (id_range_problem()[0])
			report_hint("it has only one user because %s", id_range_problem());
	}
	(void)ioctl(fd, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

/* What witan uses of Linux and glibc beyond the headers of Linux 4.18 and glibc 2.28, which are the oldest that it
 * builds with. The functions have names of their own, so every system runs the same code. */
#pragma once

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <stdint.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Since Linux 5.1, a new call has the same number on all architectures but Alpha and MIPS. */
#if !defined(SYS_mount_setattr) && (defined(__alpha__) || defined(__mips__))
#error "on this architecture, witan needs the headers of Linux 5.12"
#endif
#ifndef SYS_open_tree
#define SYS_open_tree  428
#define SYS_move_mount 429
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif
#ifndef SYS_clone3
#define SYS_clone3 435
#endif
#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#ifndef SYS_openat2
#define SYS_openat2 437
#endif
#ifndef SYS_mount_setattr
#define SYS_mount_setattr 442
#endif
#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset 444
#define SYS_landlock_restrict_self  446
#endif

/* As seccomp names it. */
#if defined(__x86_64__)
#define LINUX_NATIVE_ABI AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define LINUX_NATIVE_ABI AUDIT_ARCH_AARCH64
#elif defined(__powerpc64__)
#define LINUX_NATIVE_ABI AUDIT_ARCH_PPC64LE
#elif defined(__riscv)
#define LINUX_NATIVE_ABI AUDIT_ARCH_RISCV64
#elif defined(__s390x__)
#define LINUX_NATIVE_ABI AUDIT_ARCH_S390X
#else
#define LINUX_NATIVE_ABI 0
#endif

#ifndef AT_RECURSIVE
#define AT_RECURSIVE 0x8000
#endif
#ifndef CLONE_INTO_CGROUP
#define CLONE_INTO_CGROUP 0x200000000ULL
#endif
#ifndef CLOSE_RANGE_UNSHARE
#define CLOSE_RANGE_UNSHARE (1U << 1)
#endif
#ifndef F_SEAL_FUTURE_WRITE
#define F_SEAL_FUTURE_WRITE 0x0010
#endif
#ifndef IPV6_MULTICAST_ALL
#define IPV6_MULTICAST_ALL 29
#endif
#ifndef MOUNT_ATTR_RDONLY
#define MOUNT_ATTR_RDONLY 0x00000001
#endif
#ifndef MOVE_MOUNT_F_EMPTY_PATH
#define MOVE_MOUNT_F_EMPTY_PATH 0x00000004
#define MOVE_MOUNT_T_SYMLINKS   0x00000010
#define MOVE_MOUNT_T_EMPTY_PATH 0x00000040
#endif
#ifndef OPEN_TREE_CLONE
#define OPEN_TREE_CLONE   1
#define OPEN_TREE_CLOEXEC O_CLOEXEC
#endif
#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x00002000
#endif
#ifndef RESOLVE_IN_ROOT
#define RESOLVE_NO_XDEV 0x01
#define RESOLVE_IN_ROOT 0x10
#endif

#define LINUX_INET_DIAG_CGROUP_ID 21 /* an enumerator, which #ifndef cannot find */

#ifndef SECCOMP_RET_USER_NOTIF
#define SECCOMP_RET_USER_NOTIF           0x7fc00000U
#define SECCOMP_FILTER_FLAG_NEW_LISTENER (1UL << 3)
#define SECCOMP_IOCTL_NOTIF_RECV         _IOWR('!', 0, struct seccomp_notif)
#define SECCOMP_IOCTL_NOTIF_SEND         _IOWR('!', 1, struct seccomp_notif_resp)

struct seccomp_notif {
	uint64_t id;
	uint32_t pid, flags;
	struct seccomp_data data;
};

struct seccomp_notif_resp {
	uint64_t id;
	int64_t val;
	int32_t error;
	uint32_t flags;
};
#endif
#ifndef SECCOMP_USER_NOTIF_FLAG_CONTINUE
#define SECCOMP_USER_NOTIF_FLAG_CONTINUE (1UL << 0)
#endif

struct linux_clone_args {
	uint64_t flags, pidfd, child_tid, parent_tid, exit_signal, stack, stack_size, tls;
	uint64_t set_tid, set_tid_size, cgroup;
};

#define LINUX_LANDLOCK_SCOPE_ABSTRACT 1u /* of Unix sockets */

struct linux_landlock_ruleset_attr {
	uint64_t handled_access_fs, handled_access_net, scoped;
};

struct linux_open_how {
	uint64_t flags, mode, resolve;
};

struct linux_mount_attr {
	uint64_t attr_set, attr_clr, propagation, userns_fd;
};

static inline int linux_open_tree(int dir_fd, const char *path, unsigned flags)
{
	return (int)syscall(SYS_open_tree, dir_fd, path, flags);
}

static inline int linux_move_mount(int from_fd, const char *from, int to_fd, const char *to,
				   unsigned flags)
{
	return (int)syscall(SYS_move_mount, from_fd, from, to_fd, to, flags);
}

static inline int linux_mount_setattr(int dir_fd, const char *path, unsigned flags,
				      const struct linux_mount_attr *attr)
{
	return (int)syscall(SYS_mount_setattr, dir_fd, path, flags, attr, sizeof(*attr));
}

static inline ssize_t linux_getdents64(int fd, void *entries, size_t size)
{
	return syscall(SYS_getdents64, fd, entries, size);
}

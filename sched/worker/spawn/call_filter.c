/* The seccomp program of sandboxed jobs. */
#include "sched/worker/spawn/call_filter.h"

#include <errno.h>
#include <linux/filter.h>
#include <sodium.h>
#include <stddef.h>

#include "core/os/linux_compat.h"

#define X32_CALLS 0x40000000u
#define LOW_WORD  (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0)
#ifdef __s390__
#define CLONE_FLAGS_ARGUMENT 1
#else
#define CLONE_FLAGS_ARGUMENT 0
#endif

#define LOAD(member, offset)                                                                       \
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member) + (offset))
#define SKIP_UNLESS(test, value, count) BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, count)
#define ALLOW                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE(errnum)                  BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (errnum))
#define MISSING_IF(test, value)         SKIP_UNLESS(test, value, 1), REFUSE(ENOSYS)
#define REFUSE_NEW_CGROUP(call, argument)                                                          \
	SKIP_UNLESS(BPF_JEQ, call, 4), LOAD(args[argument], LOW_WORD),                             \
		SKIP_UNLESS(BPF_JSET, CLONE_NEWCGROUP, 1), REFUSE(EPERM), ALLOW

/* Both halves are compared at once, so that timing does not tell whether one is right. */
#define NEEDS_SECRET(call, low, high)                                                              \
	SKIP_UNLESS(BPF_JEQ, call, 9), LOAD(args[2], LOW_WORD), XOR(low),                          \
		BPF_STMT(BPF_MISC | BPF_TAX, 0), LOAD(args[2], 4 - LOW_WORD), XOR(high),           \
		BPF_STMT(BPF_ALU | BPF_OR | BPF_X, 0), SKIP_UNLESS(BPF_JEQ, 0, 1), ALLOW,          \
		REFUSE(ENOSYS)
#define XOR(value) BPF_STMT(BPF_ALU | BPF_XOR | BPF_K, value)

static uint64_t secret; /* set once, before any sandbox has a job */

long call_filter_secret(void)
{
	return (long)secret;
}

bool call_filter_apply(void)
{
	while (secret == 0)
		randombytes_buf(&secret, sizeof(secret));
	struct sock_filter filter[] = {
		/* The calls of other ABIs have other numbers, so all of those are refused. */
		LOAD(arch, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, LINUX_NATIVE_ABI, 1, 0),
		REFUSE(ENOSYS),
		LOAD(nr, 0),
		MISSING_IF(BPF_JGE, X32_CALLS),
		MISSING_IF(BPF_JEQ, SYS_keyctl),
		MISSING_IF(BPF_JEQ, SYS_add_key),
		MISSING_IF(BPF_JEQ, SYS_request_key),
		NEEDS_SECRET(SYS_clone3, (uint32_t)secret, (uint32_t)(secret >> 32)),
		REFUSE_NEW_CGROUP(SYS_clone, CLONE_FLAGS_ARGUMENT),
		REFUSE_NEW_CGROUP(SYS_unshare, 0),
		ALLOW,
	};
	const struct sock_fprog program = {sizeof(filter) / sizeof(*filter), filter};

	return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
		       &program) == 0;
}

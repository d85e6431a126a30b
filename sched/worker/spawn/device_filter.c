/* Loads and attaches programs of type BPF_PROG_TYPE_CGROUP_DEVICE. */
#include "sched/worker/spawn/device_filter.h"

#include <errno.h>
#include <linux/bpf.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/gpu_detect.h"
#include "sched/worker/os/cgroup.h"

/* Clear of the descriptors that a child receives. */
#define FIRST_PROGRAM_FD 128

static int program_fds[GPUS_MAX];
static uint32_t program_count;

static struct bpf_insn load_field(size_t offset)
{
	return (struct bpf_insn){.code = BPF_LDX | BPF_MEM | BPF_W,
				 .dst_reg = BPF_REG_2,
				 .src_reg = BPF_REG_1,
				 .off = (int16_t)offset};
}

static struct bpf_insn skip_unless(uint32_t value, int16_t count)
{
	return (struct bpf_insn){.code = BPF_JMP | BPF_JNE | BPF_K,
				 .dst_reg = BPF_REG_2,
				 .off = count,
				 .imm = (int32_t)value};
}

static struct bpf_insn set_result(bool allowed)
{
	return (struct bpf_insn){.code = BPF_ALU64 | BPF_MOV | BPF_K, .imm = allowed};
}

/* It allows everything but this one character device. */
static int load_program(const struct gpu *gpu)
{
	const struct bpf_insn program[] = {
		set_result(true),
		load_field(offsetof(struct bpf_cgroup_dev_ctx, access_type)),
		{.code = BPF_ALU | BPF_AND | BPF_K, .dst_reg = BPF_REG_2, .imm = 0xffff},
		skip_unless(BPF_DEVCG_DEV_CHAR, 5),
		load_field(offsetof(struct bpf_cgroup_dev_ctx, major)),
		skip_unless(gpu->major, 3),
		load_field(offsetof(struct bpf_cgroup_dev_ctx, minor)),
		skip_unless(gpu->minor, 1),
		set_result(false),
		{.code = BPF_JMP | BPF_EXIT},
	};
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
	attr.insns = (uintptr_t)program;
	attr.insn_cnt = sizeof(program) / sizeof(*program);
	attr.license = (uintptr_t) "Apache-2.0";
	return fd_move_up((int)syscall(SYS_bpf, BPF_PROG_LOAD, &attr, sizeof(attr)),
			  FIRST_PROGRAM_FD);
}

void device_filter_load(void)
{
	struct gpu_list *gpus = geteuid() == 0 ? gpu_detect() : NULL;

	while (gpus && program_count < gpus->count &&
	       (program_fds[program_count] = load_program(&gpus->items[program_count])) >= 0)
		program_count++;
	free(gpus);
}

bool device_filter_is_loaded(void)
{
	return program_count > 0;
}

bool device_filter_apply(int cgroup_fd, uint64_t denied)
{
	union bpf_attr attr;

	if (denied == 0 || !cgroup_is_v2(cgroup_fd))
		return true;
	memset(&attr, 0, sizeof(attr));
	attr.target_fd = (uint32_t)cgroup_fd;
	attr.attach_type = BPF_CGROUP_DEVICE;
	attr.attach_flags = BPF_F_ALLOW_MULTI;
	for (uint32_t i = 0; i < program_count; i++) {
		attr.attach_bpf_fd = (uint32_t)program_fds[i];
		if ((denied >> i & 1) &&
		    syscall(SYS_bpf, BPF_PROG_ATTACH, &attr, sizeof(attr)) != 0)
			return errno == EPERM;
	}
	return true;
}

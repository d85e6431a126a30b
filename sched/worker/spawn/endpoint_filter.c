/* Loads and attaches programs of type BPF_PROG_TYPE_CGROUP_SOCK_ADDR. */
#include "sched/worker/spawn/endpoint_filter.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/bpf.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/os/fd.h"
#include "sched/worker/os/cgroup.h"

/* Clear of the descriptors that a child receives. */
#define FIRST_FD 128
/* Enough for several changes of the agent's settings under one keeper. */
#define ENDPOINTS_MAX 64u
#define IP_WORDS      4
#define PROGRAM_MAX   24

/* In network byte order, as the programs see it. An IPv4 address has its IPv4-mapped form, so one
 * entry serves sockets of both families. */
struct key {
	uint32_t ip[IP_WORDS];
	uint32_t port;
};

enum family { FAMILY_V4, FAMILY_V6, FAMILY_COUNT };

static const enum bpf_attach_type hooks[FAMILY_COUNT] = {BPF_CGROUP_INET4_CONNECT,
							 BPF_CGROUP_INET6_CONNECT};

static int map_fd = -1;
static int program_fds[FAMILY_COUNT] = {-1, -1};
static atomic_bool attaches, has_attached;

static int bpf(enum bpf_cmd command, union bpf_attr *attr)
{
	return (int)syscall(SYS_bpf, command, attr, sizeof(*attr));
}

/* --- The programs --- */

struct program {
	struct bpf_insn instructions[PROGRAM_MAX];
	uint32_t count;
};

static void emit(struct program *p, uint8_t code, unsigned to, unsigned from, int offset,
		 int32_t value)
{
	p->instructions[p->count++] = (struct bpf_insn){.code = code,
							.dst_reg = to & 0xf,
							.src_reg = from & 0xf,
							.off = (int16_t)offset,
							.imm = value};
}

/* The key is at the top of the stack. */
static int key_word_offset(uint32_t word)
{
	return (int)(word * sizeof(uint32_t)) - (int)sizeof(struct key);
}

static void set_key_word(struct program *p, uint32_t word, uint32_t value)
{
	emit(p, BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0, key_word_offset(word), (int32_t)value);
}

/* `field` is an offset in struct bpf_sock_addr. */
static void copy_key_word(struct program *p, uint32_t word, size_t field)
{
	emit(p, BPF_LDX | BPF_MEM | BPF_W, BPF_REG_2, BPF_REG_1, (int)field, 0);
	emit(p, BPF_STX | BPF_MEM | BPF_W, BPF_REG_10, BPF_REG_2, key_word_offset(word), 0);
}

static void emit_key(struct program *p, enum family family)
{
	if (family == FAMILY_V4) {
		set_key_word(p, 0, 0);
		set_key_word(p, 1, 0);
		set_key_word(p, 2, htonl(0xffff));
		copy_key_word(p, 3, offsetof(struct bpf_sock_addr, user_ip4));
	} else {
		for (uint32_t i = 0; i < IP_WORDS; i++)
			copy_key_word(p, i,
				      offsetof(struct bpf_sock_addr, user_ip6) +
					      i * sizeof(uint32_t));
	}
	copy_key_word(p, IP_WORDS, offsetof(struct bpf_sock_addr, user_port));
}

/* return bpf_map_lookup_elem(map, &key) == NULL; */
static void emit_verdict(struct program *p)
{
	/* NOLINTNEXTLINE(misc-redundant-expression): two of the opcode's fields are 0 */
	emit(p, BPF_LD | BPF_DW | BPF_IMM, BPF_REG_1, BPF_PSEUDO_MAP_FD, 0, map_fd);
	emit(p, 0, 0, 0, 0, 0); /* that instruction's second half */
	emit(p, BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_2, BPF_REG_10, 0, 0);
	emit(p, BPF_ALU64 | BPF_ADD, BPF_REG_2, 0, 0, key_word_offset(0));
	emit(p, BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_map_lookup_elem);
	emit(p, BPF_JMP | BPF_JEQ, BPF_REG_0, 0, 2, 0);
	emit(p, BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, false);
	emit(p, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
	emit(p, BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, true);
	emit(p, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

static int load_program(enum family family)
{
	struct program program = {};
	union bpf_attr attr;

	emit_key(&program, family);
	emit_verdict(&program);
	memset(&attr, 0, sizeof(attr));
	attr.prog_type = BPF_PROG_TYPE_CGROUP_SOCK_ADDR;
	attr.expected_attach_type = hooks[family];
	attr.insns = (uintptr_t)program.instructions;
	attr.insn_cnt = program.count;
	attr.license = (uintptr_t) "Apache-2.0";
	return fd_move_up(bpf(BPF_PROG_LOAD, &attr), FIRST_FD);
}

static int create_map(void)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.map_type = BPF_MAP_TYPE_HASH;
	attr.key_size = sizeof(struct key);
	attr.value_size = 1;
	attr.max_entries = ENDPOINTS_MAX;
	return fd_move_up(bpf(BPF_MAP_CREATE, &attr), FIRST_FD);
}

void endpoint_filter_load(void)
{
	if (geteuid() == 0)
		map_fd = create_map();
	for (enum family family = 0; map_fd >= 0 && family < FAMILY_COUNT; family++)
		program_fds[family] = load_program(family);
}

static bool is_loaded(void)
{
	return program_fds[FAMILY_V4] >= 0 && program_fds[FAMILY_V6] >= 0;
}

/* --- Their use --- */

static enum endpoint_filter_result result_of_errno(void)
{
	return errno == EPERM ? ENDPOINT_FILTER_NEEDS_ROOT : ENDPOINT_FILTER_FAILED;
}

enum endpoint_filter_result endpoint_filter_deny(struct addr endpoint)
{
	struct key key = {.ip = {0, 0, htonl(0xffff), 0}, .port = htons(endpoint.port)};
	const uint8_t unused = 0;
	union bpf_attr attr;

	if (!is_loaded())
		return ENDPOINT_FILTER_NOT_LOADED;
	if (endpoint.family == ADDR_V4)
		memcpy(&key.ip[3], endpoint.ip, sizeof(key.ip[3]));
	else
		memcpy(key.ip, endpoint.ip, sizeof(key.ip));
	memset(&attr, 0, sizeof(attr));
	attr.map_fd = (uint32_t)map_fd;
	attr.key = (uintptr_t)&key;
	attr.value = (uintptr_t)&unused;
	return bpf(BPF_MAP_UPDATE_ELEM, &attr) == 0 ? ENDPOINT_FILTER_WORKS : result_of_errno();
}

static bool change(enum bpf_cmd command, int cgroup_fd, enum family family, uint32_t flags)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.target_fd = (uint32_t)cgroup_fd;
	attr.attach_bpf_fd = (uint32_t)program_fds[family];
	attr.attach_type = hooks[family];
	attr.attach_flags = flags;
	if (flags & BPF_F_REPLACE)
		attr.replace_bpf_fd = attr.attach_bpf_fd;
	return bpf(command, &attr) == 0;
}

/* Attaching a program twice fails with EINVAL, like much else. Replacing it by itself succeeds only
 * if it is there. */
static bool attach(int cgroup_fd)
{
	for (enum family family = 0; family < FAMILY_COUNT; family++) {
		if (change(BPF_PROG_ATTACH, cgroup_fd, family, BPF_F_ALLOW_MULTI))
			continue;
		if (errno != EINVAL ||
		    !change(BPF_PROG_ATTACH, cgroup_fd, family, BPF_F_ALLOW_MULTI | BPF_F_REPLACE))
			return false;
	}
	return true;
}

static enum endpoint_filter_result try_on(int cgroup_fd)
{
	if (!cgroup_is_v2(cgroup_fd))
		return ENDPOINT_FILTER_NO_CGROUP;
	/* The second time is for the slot's next job. */
	for (int job = 0; job < 2; job++)
		if (!attach(cgroup_fd))
			return result_of_errno();
	return ENDPOINT_FILTER_WORKS;
}

enum endpoint_filter_result endpoint_filter_try(const char *slots_dir)
{
	char path[KEEPER_TEXT_MAX + 16];

	if (slots_dir[0] == '\0')
		return ENDPOINT_FILTER_NO_CGROUP;
	snprintf(path, sizeof(path), "%s/slot-trial", slots_dir);
	const int fd = cgroup_open(path);

	if (fd < 0)
		return ENDPOINT_FILTER_FAILED;
	const enum endpoint_filter_result result = try_on(fd);
	const int errnum = errno;

	close(fd);
	rmdir(path);
	errno = errnum;
	return result;
}

void endpoint_filter_enable(bool is_enabled)
{
	attaches = is_enabled;
}

static bool detach(int cgroup_fd)
{
	for (enum family family = 0; family < FAMILY_COUNT; family++)
		if (!change(BPF_PROG_DETACH, cgroup_fd, family, 0) && errno != ENOENT)
			return false;
	return true;
}

bool endpoint_filter_apply(int cgroup_fd, const struct spawn_request *spawn)
{
	if (spawn->joins_attempt) /* by now, a session's slot may be another job's */
		return true;
	if (attaches && (spawn->isolated_owner[0] != '\0' || spawn->launch_order.len > 0)) {
		has_attached = true;
		return attach(cgroup_fd);
	}
	return !has_attached || detach(cgroup_fd);
}

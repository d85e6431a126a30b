/* Applies job limits through cgroup v2 or v1 controllers. */
#include "sched/worker/spawn/resource_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/os/file_owner.h"

#define CPU_PERIOD_US 100000u /* CPU quota period; the kernel's default */
/* What a session takes before its command does any work. */
#define SESSION_PROCESSES  2u
#define SESSION_MEMORY     (2u << 20)
#define V1_LIMIT_TOLERANCE 16u /* a divisor; a large allocation fails below the limit */

static const struct {
	const char *name;
	uint32_t capability;
	const char *call; /* for error messages */
	const char *v1_file;
} controller_info[CONTROLLER_COUNT] = {
	[CONTROLLER_MEMORY] = {"memory", EXEC_CAP_MEMORY, "write memory limit",
			       "memory.limit_in_bytes"},
	[CONTROLLER_CPU] = {"cpu", EXEC_CAP_CPU, "write cpu limit", "cpu.cfs_quota_us"},
	[CONTROLLER_PROCESSES] = {"pids", EXEC_CAP_PROCESSES, "write pids limit", "pids.max"},
};

/* --- Controller discovery --- */

static bool has_token(const char *text, const char *separators, const char *token)
{
	while (*text != '\0') {
		size_t len = strcspn(text, separators);

		if (len == strlen(token) && strncmp(text, token, len) == 0)
			return true;
		text += len;
		text += strspn(text, separators);
	}
	return false;
}

/* In a group that has processes the kernel refuses `memory`, but accepts `cpu` and `pids` by making
 * the group a threaded domain, whose children can hold no process (cgroup-v2.rst, "Threads"). Only
 * the root, which has no type, is exempt. */
static bool may_enable_controllers(const char *cgroup)
{
	char text[32];

	return !cgroup_read(cgroup, "cgroup.type", text, sizeof(text)) ||
	       (cgroup_read(cgroup, "cgroup.procs", text, sizeof(text)) && text[0] == '\0');
}

uint32_t controllers_enable(const char *cgroup)
{
	char text[256];
	uint32_t capabilities = 0;
	int fd = open(cgroup, O_DIRECTORY | O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	const uid_t owner = file_owner_set(geteuid()); /* the writes create files in the children */
	if (may_enable_controllers(cgroup))
		for (uint32_t i = 0; i < CONTROLLER_COUNT; i++)
			(void)cgroup_write(fd, "cgroup.subtree_control", "+%s ",
					   controller_info[i].name);
	file_owner_set(owner);
	close(fd);
	cgroup_read(cgroup, "cgroup.subtree_control", text, sizeof(text));
	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++)
		capabilities |= has_token(text, "+ \n", controller_info[i].name)
					? controller_info[i].capability
					: 0;
	return capabilities;
}

/* Find our cgroup in the v1 hierarchy of controller `name`. Each line of `proc_cgroup` has the form
 * `ID:CONTROLLER,CONTROLLER:/PATH`. */
static bool find_v1_cgroup(const char *mounts, const char *proc_cgroup, const char *name, char *out,
			   size_t size)
{
	for (const char *line = proc_cgroup; line != NULL && *line != '\0';) {
		const char *end = strchr(line, '\n');
		char names[64], path[KEEPER_TEXT_MAX];

		if (sscanf(line, "%*u:%63[^:]:%500[^\n]", names, path) == 2 &&
		    has_token(names, ",", name)) {
			int len = snprintf(out, size, "%s/%s%s", mounts, name,
					   strcmp(path, "/") == 0 ? "" : path);
			return len > 0 && (size_t)len < size;
		}
		line = end == NULL ? NULL : end + 1;
	}
	return false;
}

void controllers_init(struct cgroup_controllers *c, const char *slots_dir, const char *mounts,
		      const char *proc_cgroup)
{
	const char *name = strrchr(slots_dir, '/');

	*c = (struct cgroup_controllers){0};
	if (name == NULL)
		return;
	c->v2_capabilities = controllers_enable(slots_dir);
	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++) {
		char path[KEEPER_TEXT_MAX], limit[32];

		if ((c->v2_capabilities & controller_info[i].capability) ||
		    !find_v1_cgroup(mounts, proc_cgroup, controller_info[i].name, path,
				    sizeof(path)) ||
		    strlen(path) + strlen(name) + 32 > sizeof(c->v1_paths[i]))
			continue;
		strcat(path, name);
		/* A job can be in only one cgroup of a hierarchy. */
		if (cgroup_read(slots_dir, controller_info[i].v1_file, limit, sizeof(limit)))
			snprintf(path, sizeof(path), "%s", slots_dir);
		if (cgroup_create(path) == 0 || (errno == EEXIST && access(path, W_OK) == 0))
			memcpy(c->v1_paths[i], path, sizeof(path));
	}
}

void controllers_fini(const struct cgroup_controllers *c)
{
	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++)
		cgroup_remove_with_slots(c->v1_paths[i]);
}

uint32_t controllers_capabilities(const struct cgroup_controllers *c)
{
	uint32_t capabilities = c->v2_capabilities;

	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++)
		capabilities |= c->v1_paths[i][0] != '\0' ? controller_info[i].capability : 0;
	return capabilities;
}

/* --- Per-job limits --- */

bool resource_limits_requested(const struct spawn_request *spawn)
{
	return spawn->memory != 0 || spawn->cpu_percent != 0 || spawn->processes != 0;
}

static bool has_limit(const struct spawn_request *spawn, enum cgroup_controller controller)
{
	return controller == CONTROLLER_MEMORY ? spawn->memory != 0
	       : controller == CONTROLLER_CPU  ? spawn->cpu_percent != 0
					       : spawn->processes != 0;
}

/* Path of the slot's cgroup in a v1 controller's hierarchy. */
static void v1_slot_path(const struct cgroup_controllers *c, uint32_t controller,
			 const char *cgroup, char out[KEEPER_TEXT_MAX])
{
	const char *slot = strrchr(cgroup, '/');

	must(slot != NULL);
	int len = snprintf(out, KEEPER_TEXT_MAX, "%s%s", c->v1_paths[controller], slot);
	must(len > 0);
	must(len < (int)KEEPER_TEXT_MAX);
}

void resource_limits_reset(const struct cgroup_controllers *c, const char *cgroup)
{
	char path[KEEPER_TEXT_MAX];

	if (cgroup[0] == '\0')
		return;
	if (c->v2_capabilities != 0)
		cgroup_mark_stale(cgroup);
	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++) {
		if (c->v1_paths[i][0] == '\0')
			continue;
		v1_slot_path(c, i, cgroup, path);
		cgroup_mark_stale(path);
	}
}

static unsigned long long quota_us(const struct spawn_request *spawn)
{
	return (unsigned long long)spawn->cpu_percent * (CPU_PERIOD_US / 100);
}

/* An OOM kill takes the whole cgroup, because a partial job is useless. Swap is disabled; otherwise
 * the memory limit would only slow the job down. */
static bool set_v2_limit(const struct spawn_request *spawn, enum cgroup_controller controller,
			 int cgroup_fd)
{
	if (controller == CONTROLLER_CPU)
		return cgroup_write(cgroup_fd, "cpu.max", "%llu %u", quota_us(spawn),
				    CPU_PERIOD_US);
	if (controller == CONTROLLER_PROCESSES)
		return cgroup_write(cgroup_fd, "pids.max", "%u", spawn->processes);
	(void)cgroup_write(cgroup_fd, "memory.oom.group", "1");
	/* absent without swap support */
	(void)cgroup_write(cgroup_fd, "memory.swap.max", "0");
	return cgroup_write(cgroup_fd, "memory.max", "%llu", (unsigned long long)spawn->memory);
}

static bool set_v1_limit(const struct spawn_request *spawn, enum cgroup_controller controller,
			 int cgroup_fd)
{
	if (controller == CONTROLLER_CPU)
		return cgroup_write(cgroup_fd, "cpu.cfs_period_us", "%u", CPU_PERIOD_US) &&
		       cgroup_write(cgroup_fd, "cpu.cfs_quota_us", "%llu", quota_us(spawn));
	if (controller == CONTROLLER_PROCESSES)
		return cgroup_write(cgroup_fd, "pids.max", "%u", spawn->processes);
	if (!cgroup_write(cgroup_fd, "memory.limit_in_bytes", "%llu",
			  (unsigned long long)spawn->memory))
		return false;
	(void)cgroup_write(cgroup_fd, "memory.memsw.limit_in_bytes", "%llu",
			   (unsigned long long)spawn->memory);
	return true;
}

bool resource_limits_apply(const struct cgroup_controllers *c, const struct spawn_request *spawn,
			   int cgroup_fd, int join_fds[CONTROLLER_COUNT], struct os_error *error)
{
	char path[KEEPER_TEXT_MAX];

	for (uint32_t i = 0; i < CONTROLLER_COUNT; i++) {
		if (!has_limit(spawn, i))
			continue;
		if (c->v2_capabilities & controller_info[i].capability) {
			if (!spawn->joins_attempt && !set_v2_limit(spawn, i, cgroup_fd))
				return os_error_set(error, controller_info[i].call, spawn->cgroup);
			continue;
		}
		if (c->v1_paths[i][0] == '\0')
			continue; /* enforced by polling, or never advertised */
		v1_slot_path(c, i, spawn->cgroup, path);
		int fd = cgroup_open(path);
		if (fd < 0)
			return os_error_set(error, "mkdir", path);
		bool applied = spawn->joins_attempt || set_v1_limit(spawn, i, fd);
		if (applied && spawn->launch_order.len > 0) {
			join_fds[i] = fd;
			continue;
		}
		if (applied)
			join_fds[i] = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
		close(fd);
		if (join_fds[i] < 0)
			return os_error_set(error, controller_info[i].call, path);
	}
	return true;
}

bool resource_limits_find_cgroup(const struct cgroup_controllers *c,
				 enum cgroup_controller controller, const char *cgroup,
				 char out[KEEPER_TEXT_MAX])
{
	if (cgroup[0] == '\0')
		return false;
	if (c->v2_capabilities & controller_info[controller].capability)
		snprintf(out, KEEPER_TEXT_MAX, "%s", cgroup);
	else if (c->v1_paths[controller][0] != '\0')
		v1_slot_path(c, controller, cgroup, out);
	else
		return false;
	return true;
}

const char *resource_limits_refuse_session(const struct cgroup_controllers *c,
					   const struct spawn_request *spawn, uint64_t memory)
{
	char path[KEEPER_TEXT_MAX], processes[32] = "";

	if (spawn->processes != 0 &&
	    resource_limits_find_cgroup(c, CONTROLLER_PROCESSES, spawn->cgroup, path)) {
		cgroup_read(path, "pids.current", processes, sizeof(processes));
		if (strtoull(processes, NULL, 10) + SESSION_PROCESSES > spawn->processes)
			return "the job is too close to its --processes limit: a session needs two "
			       "more";
	}
	if (spawn->memory != 0 && memory + SESSION_MEMORY > spawn->memory)
		return "the job is too close to its --memory limit: a session needs 2MiB more";
	return NULL;
}

void resource_limits_kill_singly(const struct cgroup_controllers *c, const char *cgroup)
{
	if (!(c->v2_capabilities & EXEC_CAP_MEMORY))
		return;
	const int fd = open(cgroup, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)cgroup_write(fd, "memory.oom.group", "0");
	close(fd);
}

bool resource_limits_oom_killed(const struct cgroup_controllers *c, const char *cgroup)
{
	char path[KEEPER_TEXT_MAX];

	if (!resource_limits_find_cgroup(c, CONTROLLER_MEMORY, cgroup, path))
		return false;
	const uint64_t count = cgroup_count_oom_kills(path);

	return count != OOM_KILLS_UNKNOWN && count > 0;
}

bool resource_limits_reached_memory(const struct cgroup_controllers *c, const char *cgroup)
{
	char path[KEEPER_TEXT_MAX], text[512];

	if (!resource_limits_find_cgroup(c, CONTROLLER_MEMORY, cgroup, path))
		return false;
	if (c->v2_capabilities & EXEC_CAP_MEMORY) {
		cgroup_read(path, "memory.events", text, sizeof(text));
		return cgroup_find_value(text, "oom", 0) > 0;
	}
	/* Version 1 counts only failed charges, and some kernels not even those. */
	cgroup_read(path, "memory.limit_in_bytes", text, sizeof(text));
	const uint64_t limit = strtoull(text, NULL, 10);

	cgroup_read(path, "memory.max_usage_in_bytes", text, sizeof(text));
	return strtoull(text, NULL, 10) >= limit - limit / V1_LIMIT_TOLERANCE;
}

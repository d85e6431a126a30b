/* Reads the machine's size from the kernel and the cgroup file system. */
#include "net/os/machine_size.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"

#define CGROUP_ROOT "/sys/fs/cgroup"

/* The number at position `index` in a control file. Returns 0 for `max`, -1 or a missing file. */
static uint64_t read_limit(const char *directory, const char *name, uint32_t index)
{
	char path[PATH_MAX + 32], line[64], *next = line;
	long long value = 0;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	read_file_string(path, line, sizeof(line));
	for (uint32_t i = 0; i <= index; i++)
		value = strtoll(next, &next, 10);
	return value > 0 ? (uint64_t)value : 0;
}

static void lower(uint64_t *value, uint64_t limit)
{
	if (limit > 0 && limit < *value)
		*value = limit;
}

static uint64_t quota_percent(uint64_t quota_us, uint64_t period_us)
{
	return period_us ? (quota_us * 100 + period_us - 1) / period_us : 0;
}

void machine_size_apply_cgroup(const char *directory, uint64_t *cpu_percent, uint64_t *memory)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", directory);
	for (char *slash; (slash = strrchr(path, '/')); *slash = '\0') {
		lower(memory, read_limit(path, "memory.max", 0));
		lower(memory, read_limit(path, "memory.limit_in_bytes", 0));
		lower(cpu_percent, quota_percent(read_limit(path, "cpu.max", 0),
						 read_limit(path, "cpu.max", 1)));
		lower(cpu_percent, quota_percent(read_limit(path, "cpu.cfs_quota_us", 0),
						 read_limit(path, "cpu.cfs_period_us", 0)));
	}
}

/* Each line is ID:CONTROLLERS:PATH. Version 1 mounts a hierarchy under the names of its
 * controllers; version 2 lists none. */
static void apply_own_cgroups(uint64_t *cpu_percent, uint64_t *memory)
{
	char *text = read_file_text("/proc/self/cgroup");
	char directory[PATH_MAX], *rest;

	for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		char *controllers = strchr(line, ':');
		char *path = controllers ? strchr(controllers + 1, ':') : NULL;

		if (!path)
			continue;
		*path++ = '\0';
		snprintf(directory, sizeof(directory), CGROUP_ROOT "/%s%s", controllers + 1, path);
		machine_size_apply_cgroup(directory, cpu_percent, memory);
	}
	free(text);
}

static uint64_t positive_sysconf(int name)
{
	const long value = sysconf(name);

	return value > 0 ? (uint64_t)value : 1;
}

void machine_size_detect(const char *job_cgroup, uint64_t *cpu_percent, uint64_t *memory)
{
	cpu_set_t allowed[8]; /* Linux supports 8,192 CPUs, and refuses a mask that is too small */

	*cpu_percent = 100 * positive_sysconf(_SC_NPROCESSORS_ONLN);
	*memory = positive_sysconf(_SC_PHYS_PAGES) * positive_sysconf(_SC_PAGESIZE);
	if (sched_getaffinity(0, sizeof(allowed), allowed) == 0)
		lower(cpu_percent, 100 * (uint64_t)CPU_COUNT_S(sizeof(allowed), allowed));
	if (job_cgroup[0] == '/')
		machine_size_apply_cgroup(job_cgroup, cpu_percent, memory);
	else
		apply_own_cgroups(cpu_percent, memory);
}

/* Reads /proc/meminfo, and the memory controller's files (cgroup-v2.rst, cgroup-v1/memory.rst). */
#include "sched/worker/keeper/os/memory_headroom.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "sched/worker/os/cgroup.h"

#define MARGIN_BYTES   (UINT64_C(64) << 20)
#define MARGIN_DIVISOR 16u /* for a small limit */
#define V1_NO_LIMIT    (UINT64_C(1) << 62)

/* `otherwise` also stands for "max". */
static uint64_t read_number(const char *cgroup, const char *file, uint64_t otherwise)
{
	char text[32], *end;

	cgroup_read(cgroup, file, text, sizeof(text));
	const uint64_t value = strtoull(text, &end, 10);

	return end == text ? otherwise : value;
}

static void add_ancestors(struct outer_cgroups *out, const char *directory, bool is_v2)
{
	char path[KEEPER_TEXT_MAX];

	snprintf(path, sizeof(path), "%s", directory);
	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
		if (slash[1] == '\0')
			continue;
		const uint64_t limit = read_number(
			path, is_v2 ? "memory.max" : "memory.limit_in_bytes", UINT64_MAX);

		if (is_v2 && read_number(path, "memory.oom.group", 0) == 1)
			out->kills_all = true;
		if (limit >= V1_NO_LIMIT || out->count == OUTER_CGROUPS_MAX)
			continue;
		memcpy(out->items[out->count].path, path, sizeof(path));
		out->items[out->count].is_v2 = is_v2;
		out->items[out->count++].limit = limit;
	}
}

/* Each line is ID:CONTROLLERS:PATH, and version 2 lists no controllers. */
void outer_cgroups_find(struct outer_cgroups *out, const char *mounts, const char *proc_cgroup,
			const char *slots_dir)
{
	char own[KEEPER_TEXT_MAX], path[2 * KEEPER_TEXT_MAX];

	*out = (struct outer_cgroups){0};
	add_ancestors(out, slots_dir, true);
	for (const char *line = proc_cgroup; *line != '\0'; line += strspn(line, "\n")) {
		const bool is_v2 = slots_dir[0] == '\0' && sscanf(line, "0::%400[^\n]", own) == 1;

		if (is_v2 || sscanf(line, "%*u:memory:%400[^\n]", own) == 1) {
			snprintf(path, sizeof(path), "%s%s%s", mounts, is_v2 ? "" : "/memory", own);
			add_ancestors(out, path, is_v2);
			if ((!is_v2 || out->own[0] == '\0') && strlen(path) < sizeof(out->own))
				memcpy(out->own, path, strlen(path) + 1);
		}
		line += strcspn(line, "\n");
	}
}

static uint64_t v2_headroom(const char *path, uint64_t limit, uint64_t free_swap)
{
	const uint64_t swap_room = memory_subtract(read_number(path, "memory.swap.max", UINT64_MAX),
						   read_number(path, "memory.swap.current", 0));
	char stat[4096];

	cgroup_read(path, "memory.stat", stat, sizeof(stat));
	const uint64_t reclaimable = cgroup_find_value(stat, "active_file", 0) +
				     cgroup_find_value(stat, "inactive_file", 0) +
				     cgroup_find_value(stat, "slab_reclaimable", 0);
	const uint64_t used = memory_subtract(read_number(path, "memory.current", 0), reclaimable);

	return memory_subtract(limit, used) + min_u64(swap_room, free_swap);
}

/* Its usage includes the kernel's caches, and it does not say how much of them can be reclaimed, so
 * they count as free. The usage is current, but the statistics can lag by two seconds. */
static uint64_t v1_headroom(const char *path, uint64_t limit, uint64_t free_swap)
{
	char stat[4096];

	cgroup_read(path, "memory.stat", stat, sizeof(stat));
	const uint64_t listed =
		cgroup_find_value(stat, "total_rss", 0) + cgroup_find_value(stat, "total_shmem", 0);
	const uint64_t caches = cgroup_find_value(stat, "total_active_file", 0) +
				cgroup_find_value(stat, "total_inactive_file", 0) +
				read_number(path, "memory.kmem.usage_in_bytes", 0);
	const uint64_t charged =
		memory_subtract(read_number(path, "memory.usage_in_bytes", 0), caches);

	return memory_subtract(limit, max_u64(listed, charged)) + free_swap;
}

static struct memory_headroom headroom_of(uint64_t bytes, uint64_t limit)
{
	return (struct memory_headroom){bytes, limit,
					min_u64(MARGIN_BYTES, limit / MARGIN_DIVISOR)};
}

struct memory_headroom memory_headroom_read(const struct outer_cgroups *cgroups,
					    const char *meminfo)
{
	const uint64_t unknown_kib = V1_NO_LIMIT >> 10;
	const uint64_t free_swap = cgroup_find_value(meminfo, "SwapFree:", 0) << 10;
	struct memory_headroom least = headroom_of(
		(cgroup_find_value(meminfo, "MemAvailable:", unknown_kib) << 10) + free_swap,
		cgroup_find_value(meminfo, "MemTotal:", unknown_kib) << 10);

	for (uint32_t i = 0; i < cgroups->count; i++) {
		const char *path = cgroups->items[i].path;
		const uint64_t limit = cgroups->items[i].limit;
		const struct memory_headroom own =
			headroom_of(cgroups->items[i].is_v2 ? v2_headroom(path, limit, free_swap)
							    : v1_headroom(path, limit, free_swap),
				    limit);

		if (memory_subtract(own.bytes, own.margin) <
		    memory_subtract(least.bytes, least.margin))
			least = own;
	}
	return least;
}

static uint64_t read_machine_counter(const char *name)
{
	char *text = read_file_text("/proc/vmstat");
	const uint64_t count = cgroup_find_value(text, name, 0);

	free(text);
	return count;
}

uint64_t memory_count_major_faults(const struct outer_cgroups *cgroups, uint64_t limit)
{
	char stat[4096];

	for (uint32_t i = 0; i < cgroups->count; i++) {
		if (cgroups->items[i].limit != limit)
			continue;
		cgroup_read(cgroups->items[i].path, "memory.stat", stat, sizeof(stat));
		return cgroup_find_value(
			stat, cgroups->items[i].is_v2 ? "pgmajfault" : "total_pgmajfault", 0);
	}
	return read_machine_counter("pgmajfault");
}

uint64_t memory_count_oom_kills(void)
{
	return read_machine_counter("oom_kill");
}

/* In version 2, memory.events includes the descendants, which can have limits of their own. */
uint64_t memory_count_own_oom_kills(const char *cgroup)
{
	char text[512];

	if (cgroup[0] != '\0' && cgroup_read(cgroup, "memory.events.local", text, sizeof(text)))
		return cgroup_find_value(text, "oom_kill", OOM_KILLS_UNKNOWN);
	return cgroup_count_oom_kills(cgroup);
}

#include "sched/keeper/os/resource_limits.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/keeper/os/cgroup.h"
#include "sched/keeper/os/file_owner.h"
#include "sched/proto/exec_options.h"

#define PERIOD_US 100000u /* in which a share of the cpu is counted: the kernel's own default */

static const struct {
	const char *name;
	uint32_t holds;
	const char *call; /* for error messages */
} known[CONTROLLERS] = {
	[CONTROLLER_MEMORY] = {"memory", HOLDS_MEMORY, "write memory limit"},
	[CONTROLLER_CPU] = {"cpu", HOLDS_CPU, "write cpu limit"},
	[CONTROLLER_PROCESSES] = {"pids", HOLDS_PROCESSES, "write pids limit"},
};

/* --- which there are --- */

/* Among words that are separated by any of `marks`. */
static bool has_word(const char *text, const char *marks, const char *word)
{
	while (*text != '\0') {
		size_t len = strcspn(text, marks);

		if (len == strlen(word) && strncmp(text, word, len) == 0)
			return true;
		text += len;
		text += strspn(text, marks);
	}
	return false;
}

/* In a group that has processes the kernel refuses `memory`, but accepts `cpu` and `pids` by making the group a threaded
 * domain, whose children can hold no process (cgroup-v2.rst, "Threads"). Only the root, which has no type, is exempt. */
static bool may_enable_controllers(const char *cgroup)
{
	char text[32];

	return !cgroup_read(cgroup, "cgroup.type", text, sizeof(text)) ||
	       (cgroup_read(cgroup, "cgroup.procs", text, sizeof(text)) && text[0] == '\0');
}

uint32_t controllers_hand_down(const char *cgroup)
{
	char text[256];
	uint32_t set = 0;
	int fd = open(cgroup, O_DIRECTORY | O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	const uid_t owner = file_owner_set(geteuid()); /* the writes create files in the children */
	if (may_enable_controllers(cgroup))
		for (uint32_t i = 0; i < CONTROLLERS; i++)
			(void)cgroup_write(fd, "cgroup.subtree_control", "+%s ", known[i].name);
	file_owner_set(owner);
	close(fd);
	cgroup_read(cgroup, "cgroup.subtree_control", text, sizeof(text));
	for (uint32_t i = 0; i < CONTROLLERS; i++)
		set |= has_word(text, "+ \n", known[i].name) ? known[i].holds : 0;
	return set;
}

/* Version 1: `number:controller,controller:/our/group` on a line. */
static bool find_apart(const char *mounts, const char *self, const char *name, char *out,
		       size_t size)
{
	for (const char *line = self; line != NULL && *line != '\0';) {
		const char *end = strchr(line, '\n');
		char words[64], path[KEEPER_TEXT_MAX];

		if (sscanf(line, "%*u:%63[^:]:%500[^\n]", words, path) == 2 &&
		    has_word(words, ",", name)) {
			int len = snprintf(out, size, "%s/%s%s", mounts, name,
					   strcmp(path, "/") == 0 ? "" : path);
			return len > 0 && (size_t)len < size;
		}
		line = end == NULL ? NULL : end + 1;
	}
	return false;
}

void controllers_find(struct controllers *c, const char *slots, const char *mounts,
		      const char *self)
{
	const char *name = strrchr(slots, '/');

	*c = (struct controllers){0};
	if (name == NULL)
		return;
	c->inside = controllers_hand_down(slots);
	for (uint32_t i = 0; i < CONTROLLERS; i++) {
		char own[KEEPER_TEXT_MAX];

		if ((c->inside & known[i].holds) ||
		    !find_apart(mounts, self, known[i].name, own, sizeof(own)) ||
		    strlen(own) + strlen(name) + 32 > sizeof(c->apart[i]))
			continue;
		strcat(own, name);
		if (cgroup_create(own) == 0 || (errno == EEXIST && access(own, W_OK) == 0))
			memcpy(c->apart[i], own, sizeof(own));
	}
}

void controllers_leave(const struct controllers *c)
{
	for (uint32_t i = 0; i < CONTROLLERS; i++) {
		DIR *directory = c->apart[i][0] == '\0' ? NULL : opendir(c->apart[i]);
		struct dirent *entry;

		while (directory != NULL && (entry = readdir(directory)) != NULL)
			if (strncmp(entry->d_name, "slot-", 5) == 0)
				unlinkat(dirfd(directory), entry->d_name, AT_REMOVEDIR);
		if (directory != NULL)
			closedir(directory);
		if (c->apart[i][0] != '\0')
			rmdir(c->apart[i]);
	}
}

uint32_t controllers_hold(const struct controllers *c)
{
	uint32_t set = c->inside;

	for (uint32_t i = 0; i < CONTROLLERS; i++)
		set |= c->apart[i][0] != '\0' ? known[i].holds : 0;
	return set;
}

/* --- one child --- */

bool is_bounded(const struct spawn *s)
{
	return s->memory != 0 || s->cpu_percent != 0 || s->processes != 0;
}

static bool is_wanted(const struct spawn *s, enum controller which)
{
	return which == CONTROLLER_MEMORY ? s->memory != 0
	       : which == CONTROLLER_CPU  ? s->cpu_percent != 0
					  : s->processes != 0;
}

/* The slot's group in the tree of a controller of version 1. */
static void path_of(const struct controllers *c, uint32_t which, const char *cgroup,
		    char out[KEEPER_TEXT_MAX])
{
	const char *slot = strrchr(cgroup, '/');

	must(slot != NULL);
	int len = snprintf(out, KEEPER_TEXT_MAX, "%s%s", c->apart[which], slot);
	must(len > 0);
	must(len < (int)KEEPER_TEXT_MAX);
}

void bounds_clear(const struct controllers *c, const char *cgroup)
{
	char path[KEEPER_TEXT_MAX];

	if (cgroup[0] == '\0')
		return;
	if (c->inside != 0)
		cgroup_spend(cgroup);
	for (uint32_t i = 0; i < CONTROLLERS; i++) {
		if (c->apart[i][0] == '\0')
			continue;
		path_of(c, i, cgroup, path);
		cgroup_spend(path);
	}
}

static unsigned long long quota_us(const struct spawn *s)
{
	return (unsigned long long)s->cpu_percent * (PERIOD_US / 100);
}

/* All processes of a group go when one has to: half a job is none. Without swap, or the limit would only make it slow. */
static bool set_inside(const struct spawn *s, enum controller which, int group)
{
	if (which == CONTROLLER_CPU)
		return cgroup_write(group, "cpu.max", "%llu %u", quota_us(s), PERIOD_US);
	if (which == CONTROLLER_PROCESSES)
		return cgroup_write(group, "pids.max", "%u", s->processes);
	(void)cgroup_write(group, "memory.oom.group", "1");
	(void)cgroup_write(group, "memory.swap.max", "0"); /* not there where there is no swap */
	return cgroup_write(group, "memory.max", "%llu", (unsigned long long)s->memory);
}

static bool set_apart(const struct spawn *s, enum controller which, int group)
{
	if (which == CONTROLLER_CPU)
		return cgroup_write(group, "cpu.cfs_period_us", "%u", PERIOD_US) &&
		       cgroup_write(group, "cpu.cfs_quota_us", "%llu", quota_us(s));
	if (which == CONTROLLER_PROCESSES)
		return cgroup_write(group, "pids.max", "%u", s->processes);
	if (!cgroup_write(group, "memory.limit_in_bytes", "%llu", (unsigned long long)s->memory))
		return false;
	(void)cgroup_write(group, "memory.memsw.limit_in_bytes", "%llu",
			   (unsigned long long)s->memory);
	return true;
}

bool bounds_begin(const struct controllers *c, const struct spawn *s, int group,
		  int join[CONTROLLERS], struct os_error *error)
{
	char path[KEEPER_TEXT_MAX];

	for (uint32_t i = 0; i < CONTROLLERS; i++) {
		if (!is_wanted(s, i))
			continue;
		if (c->inside & known[i].holds) {
			if (!set_inside(s, i, group))
				return os_error_set(error, known[i].call, s->cgroup);
			continue;
		}
		if (c->apart[i][0] == '\0')
			continue; /* held by other means, or never promised */
		path_of(c, i, s->cgroup, path);
		int fd = cgroup_open(path);
		if (fd < 0)
			return os_error_set(error, "mkdir", path);
		bool good = set_apart(s, i, fd);
		if (good)
			join[i] = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
		close(fd);
		if (join[i] < 0)
			return os_error_set(error, known[i].call, path);
	}
	return true;
}

bool bounds_starved(const struct controllers *c, const char *cgroup)
{
	const bool inside = c->inside & HOLDS_MEMORY;
	char path[KEEPER_TEXT_MAX], text[512];

	if (cgroup[0] == '\0' || (!inside && c->apart[CONTROLLER_MEMORY][0] == '\0'))
		return false;
	if (!inside)
		path_of(c, CONTROLLER_MEMORY, cgroup, path);
	cgroup_read(inside ? cgroup : path, inside ? "memory.events" : "memory.oom_control", text,
		    sizeof(text));
	const char *kills = strstr(text, "oom_kill ");
	return kills != NULL && strtoul(kills + strlen("oom_kill "), NULL, 10) > 0;
}
